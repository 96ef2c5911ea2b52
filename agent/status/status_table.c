#include "usher/status/status_formats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "status_display.h"

enum { INDENT = 10, TEXT_BYTES = 4096, GAP = 2, NAME_PREFERRED = 16, NAME_MIN = 6 };

static const struct {
    const char *title;
    bool is_number;
} titles[COLUMNS] = {{"", false},      {"NAME", false}, {"SITE", false},    {"ID", false},
                     {"POD", false},   {"ROLE", false}, {"VERSION", false}, {"DB SIZE", true},
                     {"IN USE", true}, {"LAG", true},   {"CLIENTS", true},  {"STATE", false}};

/* The columns to drop on a narrow terminal, in this order. Only the last ones are worth an abbreviated name. */
static const struct {
    enum column column;
    bool shortens_names;
} droppable[] = {{COLUMN_SLOT, false},   {COLUMN_VERSION, false}, {COLUMN_IN_USE, false},
                 {COLUMN_CLIENTS, true}, {COLUMN_SIZE, true},     {COLUMN_LAG, true}};

static const char *const colours[] = {[TONE_PLAIN] = NULL,   [TONE_GOOD] = "32",  [TONE_BAD] = "31",
                                      [TONE_WARNING] = "33", [TONE_STRONG] = "1", [TONE_FAINT] = "2"};

struct grid {
    const struct terminal *terminal;
    size_t rows;            /* including the header row */
    size_t widths[COLUMNS]; /* 0 = hidden */
    struct cell cells[MEMBERS_MAX + 1][COLUMNS];
};

static void add_coloured(const struct terminal *terminal, enum tone tone, const char *text, struct bounded_text *out)
{
    bool has_colour = terminal->has_colour && colours[tone] != NULL;

    if (has_colour)
        (void)bounded_text_printf(out, "\033[%sm", colours[tone]);
    (void)bounded_text_add_c(out, text);
    if (has_colour)
        (void)bounded_text_add_c(out, "\033[0m");
}

/* The pod name usually equals the member name, and its column is then redundant. */
static bool needs_pod_column(const struct grid *grid)
{
    for (size_t row = 1; row < grid->rows; row++) {
        const char *slot = grid->cells[row][COLUMN_SLOT].text;
        if (strcmp(slot, "-") != 0 && strcmp(slot, grid->cells[row][COLUMN_NAME].text) != 0)
            return true;
    }
    return false;
}

/* The site column is needed only if members of different sites have the same name. */
static bool needs_site_column(const struct grid *grid)
{
    for (size_t row = 1; row < grid->rows; row++)
        for (size_t other = 1; other < row; other++)
            if (strcmp(grid->cells[row][COLUMN_NAME].text, grid->cells[other][COLUMN_NAME].text) == 0)
                return strcmp(grid->cells[row][COLUMN_SITE].text, "-") != 0;
    return false;
}

static void measure(struct grid *grid)
{
    for (size_t column = 0; column < COLUMNS; column++)
        for (size_t row = 0; row < grid->rows; row++) {
            char clean[CELL_BYTES];
            size_t cells;
            terminal_text_clean(grid->terminal, grid->cells[row][column].text, clean, sizeof clean);
            memcpy(grid->cells[row][column].text, clean, sizeof clean);
            cells = terminal_text_cells(grid->terminal, clean);
            grid->widths[column] = cells > grid->widths[column] ? cells : grid->widths[column];
        }
}

static size_t width_of(const struct grid *grid)
{
    size_t sum = 0;

    for (size_t column = 0; column < COLUMNS; column++)
        sum += grid->widths[column] > 0 ? grid->widths[column] + (column > COLUMN_NAME ? GAP : column) : 0;
    return sum;
}

static void narrow(struct grid *grid, enum column column, size_t least)
{
    size_t width = width_of(grid), columns = grid->terminal->columns, excess = width > columns ? width - columns : 0;
    size_t *own = &grid->widths[column];

    if (*own > least)
        *own = *own - least > excess ? *own - excess : least;
}

static void fit(struct grid *grid)
{
    if (!needs_pod_column(grid))
        grid->widths[COLUMN_SLOT] = 0;
    if (!needs_site_column(grid))
        grid->widths[COLUMN_SITE] = 0;
    narrow(grid, COLUMN_SITE, NAME_PREFERRED);
    narrow(grid, COLUMN_SLOT, NAME_PREFERRED);
    narrow(grid, COLUMN_NAME, NAME_PREFERRED);
    for (size_t i = 0; i < sizeof droppable / sizeof droppable[0] && width_of(grid) > grid->terminal->columns; i++) {
        if (droppable[i].shortens_names) {
            narrow(grid, COLUMN_NAME, NAME_MIN);
            narrow(grid, COLUMN_SITE, NAME_MIN);
        }
        if (width_of(grid) > grid->terminal->columns)
            grid->widths[droppable[i].column] = 0;
    }
}

static void write_row(struct grid *grid, size_t row, struct bounded_text *out)
{
    size_t pending = 0; /* deferred padding, so that no line has trailing spaces */

    for (size_t column = 0; column < COLUMNS; column++) {
        struct cell *cell = &grid->cells[row][column];
        size_t width = grid->widths[column], cells;
        if (width == 0)
            continue;
        terminal_text_shorten(grid->terminal, cell->text, width);
        cells = terminal_text_cells(grid->terminal, cell->text);
        pending += column > COLUMN_NAME ? GAP : column;
        pending += titles[column].is_number ? width - cells : 0;
        if (cells > 0) {
            (void)bounded_text_printf(out, "%*s", (int)pending, "");
            pending = 0;
            add_coloured(grid->terminal, cell->tone, cell->text, out);
        }
        pending += titles[column].is_number ? 0 : width - cells;
    }
    (void)bounded_text_add_c(out, "\n");
}

static void write_rows(const struct display *display, struct grid *grid, struct bounded_text *out)
{
    grid->rows = display->count + 1;
    for (size_t i = 0; i < COLUMNS; i++) {
        snprintf(grid->cells[0][i].text, CELL_BYTES, "%s", titles[i].title);
        grid->cells[0][i].tone = TONE_FAINT;
    }
    for (size_t i = 0; i < display->count; i++)
        memcpy(grid->cells[i + 1], display->rows[i].cells, sizeof grid->cells[i + 1]);
    measure(grid);
    fit(grid);
    for (size_t i = 0; i < grid->rows; i++)
        write_row(grid, i, out);
    (void)bounded_text_add_c(out, "\n");
}

struct summary_output {
    const struct terminal *terminal;
    struct bounded_text *out;
};

static void on_summary(void *self, const char *label, enum tone tone, const char *text)
{
    const struct summary_output *output = self;
    char padded[INDENT + 1], clean[TEXT_BYTES];

    snprintf(padded, sizeof padded, "%-*s", INDENT, label);
    terminal_text_clean(output->terminal, text, clean, sizeof clean);
    add_coloured(output->terminal, tone, padded, output->out);
    terminal_text_wrap(output->terminal, clean, INDENT, output->out);
}

bool status_table_write(const json_t *status, const struct terminal *terminal, struct bounded_text *out)
{
    struct summary_output output = {terminal, out};
    const struct summary_sink sink = {&output, on_summary};
    struct display *display = display_new(status);
    struct grid *grid = calloc(1, sizeof *grid);

    if (display != NULL && grid != NULL) {
        grid->terminal = terminal;
        if (display_summarize_restore(status, &sink))
            (void)bounded_text_add_c(out, "\n");
        if (display->count > 0)
            write_rows(display, grid, out);
        display_summarize(display, status, &sink);
    }
    out->overflowed |= display == NULL || grid == NULL;
    free(grid);
    free(display);
    return !out->overflowed;
}
