#include "usher/status/status_formats.h"

#include <stdlib.h>
#include <string.h>

#include "status_display.h"

static const char style[] =
    ":root{color-scheme:light dark;--page:#fff;--text:#1b1f24;--soft:#59636e;--line:#d5dae0;--card:#f6f7f9;"
    "--good:#12692c;--bad:#b3261e;--care:#855600;--strong:#1b1f24}\n"
    "@media(prefers-color-scheme:dark){:root{--page:#13161a;--text:#e4e7eb;--soft:#98a2ad;--line:#333a42;"
    "--card:#1b2026;--good:#62d083;--bad:#ff9289;--care:#e8b95a;--strong:#fff}}\n"
    "html{background:var(--page)}body{margin:0;color:var(--text);font:1rem/1.45 system-ui,sans-serif;"
    "overflow-wrap:anywhere}\n"
    "main{max-width:70rem;margin:auto;padding:1rem}\n"
    "h1{font-size:1.2rem;margin:0 0 .6rem}h2{font-size:1rem;margin:1.2rem 0 .4rem}\n"
    "dl{display:grid;grid-template-columns:max-content 1fr;gap:.2rem .8rem;margin:0}dt{color:var(--soft);"
    "font-weight:600}dd{margin:0}\n"
    "ul{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,19rem),1fr));gap:.6rem;list-style:none;"
    "margin:1rem 0;padding:0}\n"
    "h2+ul{margin-top:0}li{background:var(--card);border:1px solid var(--line);border-radius:.4rem;"
    "padding:.5rem .7rem}\n"
    "li p{display:flex;flex-wrap:wrap;align-items:baseline;gap:0 .8rem;margin:0}li b{flex:1 1 auto}b,dd,"
    "code{unicode-bidi:isolate}\n"
    "progress{flex:1;align-self:center;accent-color:var(--care)}code,small,footer{color:var(--soft);"
    "font-size:.85rem}\n"
    ".good{color:var(--good)}.bad{color:var(--bad)}.care{color:var(--care)}.strong{color:var(--strong);"
    "font-weight:600}.faint{color:var(--soft)}\n"
    "a{color:inherit}footer{margin-top:1.2rem}"
    "body.lost:before{content:'This pod is not responding: the data below is stale.';display:block;padding:.5rem 1rem;"
    "background:var(--bad);color:var(--page)}";

/* The page is not replaced while text is selected, or if nothing has changed. */
static const char script[] =
    "setInterval(async()=>{if(document.hidden||String(getSelection()))return;"
    "try{const answer=await fetch(location.href,{headers:{Accept:'text/html'}}),"
    "page=new DOMParser().parseFromString(await answer.text(),'text/html'),now=page.querySelector('main'),"
    "old=document.querySelector('main');if(now.innerHTML!==old.innerHTML)old.replaceWith(now);"
    "document.title=page.title;document.body.className=''}catch{document.body.className='lost'}},2000)";

static const char *const classes[] = {[TONE_PLAIN] = "",       [TONE_GOOD] = "good",     [TONE_BAD] = "bad",
                                      [TONE_WARNING] = "care", [TONE_STRONG] = "strong", [TONE_FAINT] = "faint"};

static void add(struct bounded_text *text, const char *plain) { (void)bounded_text_add_c(text, plain); }

static void add_escaped(struct bounded_text *text, const char *from)
{
    while (*from != '\0') {
        size_t plain = strcspn(from, "<>&\"");
        (void)bounded_text_add(text, from, plain);
        from += plain;
        if (*from != '\0')
            (void)bounded_text_printf(text, "&#%d;", *from++);
    }
}

/* Omits unknown values ("-"), which only the table needs, to keep its columns. */
static void add_cell(struct bounded_text *text, const struct cell *cell, const char *after)
{
    if (strcmp(cell->text, "-") == 0)
        return;
    (void)bounded_text_printf(text, "<span class=\"%s\">", classes[cell->tone]);
    add_escaped(text, cell->text);
    add(text, after);
    add(text, "</span> ");
}

static void add_member(struct bounded_text *text, const struct display_row *row)
{
    const struct cell *cells = row->cells;
    const json_t *learner = json_object_get(row->member, "learner");
    double percent = value_seconds(learner, "percent");

    add(text, "<li><p><b>");
    add_escaped(text, cells[COLUMN_NAME].text);
    add(text, cells[COLUMN_HERE].text[0] != '\0' ? "</b> <small>this pod</small> " : "</b> ");
    add_cell(text, &cells[COLUMN_ROLE], "");
    add_cell(text, &cells[COLUMN_STATE], "");
    add(text, "</p>");
    if (percent >= 0)
        (void)bounded_text_printf(text, "<p><progress max=\"100\" value=\"%.0f\"></progress> %.0f %%</p>", percent,
                                  percent);
    add(text, "<p>");
    add_cell(text, &cells[COLUMN_CLIENTS], strcmp(cells[COLUMN_CLIENTS].text, "1") == 0 ? " client" : " clients");
    add_cell(text, &cells[COLUMN_SIZE], "");
    add_cell(text, &cells[COLUMN_IN_USE], " in use");
    if (strcmp(cells[COLUMN_LAG].text, "0") != 0)
        add_cell(text, &cells[COLUMN_LAG],
                 strcmp(cells[COLUMN_LAG].text, "1") == 0 ? " entry behind" : " entries behind");
    add_cell(text, &cells[COLUMN_VERSION], "");
    add(text, "</p><code>");
    add_escaped(text, cells[COLUMN_ID].text);
    add(text, "</code></li>\n");
}

static void add_members(struct bounded_text *text, const struct display *display)
{
    for (size_t i = 0; i < display->count; i++) {
        bool is_first = i == 0 || display->rows[i].site != display->rows[i - 1].site;
        if (is_first && i > 0)
            add(text, "</ul>\n");
        if (is_first && display->sites.count > 1) {
            add(text, "<h2>");
            add_escaped(text, display->sites.names[display->rows[i].site]);
            add(text, "</h2>\n");
        }
        if (is_first)
            add(text, "<ul>\n");
        add_member(text, &display->rows[i]);
    }
    if (display->count > 0)
        add(text, "</ul>\n");
}

static void on_summary(void *self, const char *label, enum tone tone, const char *message)
{
    struct bounded_text *text = self;

    (void)bounded_text_printf(text, "<dt class=\"%s\">%s</dt><dd>", classes[tone], label);
    add_escaped(text, message);
    add(text, "</dd>\n");
}

static void add_page(struct bounded_text *text, const json_t *status, const struct display *display)
{
    const struct summary_sink sink = {text, on_summary};

    add(text, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" "
              "content=\"width=device-width\"><title>");
    add_escaped(text, json_text_of(status, "name"));
    add(text, " - etcd</title><noscript><meta http-equiv=\"refresh\" content=\"2\"></noscript><link rel=\"icon\" "
              "href=\"data:,\">\n<style>");
    add(text, style);
    add(text, "</style></head>\n<body><main>\n<h1>etcd cluster <code>");
    add_escaped(text, json_text_of(status, "cluster_id"));
    add(text, "</code></h1>\n<dl>\n");
    (void)display_summarize_restore(status, &sink);
    display_summarize(display, status, &sink);
    add(text, "</dl>\n");
    add_members(text, display);
    add(text, "<footer><a href=\"status\">status</a> <a href=\"metrics\">metrics</a> <a "
              "href=\"readyz?verbose\">readyz</a> etcd-usher ");
    add_escaped(text, json_text_of(status, "version"));
    add(text, "</footer></main>\n<script>");
    add(text, script);
    add(text, "</script></body></html>\n");
}

bool page_html_write(const json_t *status, struct bounded_text *out_text)
{
    struct display *display = display_new(status);

    if (display == NULL)
        return false;
    add_page(out_text, status, display);
    free(display);
    return !out_text->overflowed;
}
