/* Cooperative tasks, each with its own stack. The clock is virtual (libc.c), and all of the agent's deadlines use
 * it. */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "sim.h"

enum { TASKS_MAX = 48, STACK_BYTES = 2 * 1024 * 1024 };

struct task {
    ucontext_t context;
    void *stack;
    void (*run)(void *);
    void *argument;
    int owner;
    bool is_used, has_ended, is_paused;
    int64_t wake_at_ms;
    uint64_t order; /* tasks that are due at the same time run in the order in which they slept */
};

static struct task tasks[TASKS_MAX];
static size_t task_count; /* entries that have ever been used */
static struct task *running;
static ucontext_t scheduler;
static int64_t now_ms = 1000000;
static uint64_t orders;

int64_t sim_now_ms(void) { return now_ms; }

static void begin(void)
{
    running->run(running->argument);
    running->has_ended = true;
    for (;;)
        swapcontext(&running->context, &scheduler);
}

static struct task *free_task(void)
{
    for (size_t i = 0; i < TASKS_MAX; i++)
        if (!tasks[i].is_used && &tasks[i] != running) {
            task_count = i < task_count ? task_count : i + 1;
            return &tasks[i];
        }
    abort();
}

struct task *task_start(void (*run)(void *), void *argument, int owner)
{
    struct task *task = free_task();

    if (task->stack == NULL)
        task->stack =
            mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (task->stack == MAP_FAILED || getcontext(&task->context) != 0)
        abort();
    task->context.uc_stack.ss_sp = task->stack;
    task->context.uc_stack.ss_size = STACK_BYTES;
    task->context.uc_link = NULL;
    task->run = run;
    task->argument = argument;
    task->owner = owner;
    task->is_used = true;
    task->has_ended = task->is_paused = false;
    task->wake_at_ms = now_ms;
    task->order = orders++;
    makecontext(&task->context, begin, 0);
    return task;
}

void task_kill(struct task **task)
{
    if (*task != NULL) {
        libc_release_locks(*task);
        (*task)->is_used = false;
    }
    *task = NULL;
}

bool task_has_ended(const struct task *task) { return task == NULL || task->has_ended; }

/* Returns the next task to run, and advances the clock to its wake-up time. */
static struct task *next_task(void)
{
    struct task *next = NULL;

    for (size_t i = 0; i < task_count; i++) {
        struct task *task = &tasks[i];
        if (!task->is_used || task->has_ended || task->is_paused)
            continue;
        if (next == NULL || task->wake_at_ms < next->wake_at_ms ||
            (task->wake_at_ms == next->wake_at_ms && task->order < next->order))
            next = task;
    }
    if (next->wake_at_ms > now_ms)
        now_ms = next->wake_at_ms;
    return next;
}

void task_sleep_until(int64_t at_ms)
{
    struct task *sleeper = running;

    running->wake_at_ms = at_ms > now_ms ? at_ms : now_ms;
    running->order = orders++;
    running = next_task();
    if (running != sleeper)
        swapcontext(&sleeper->context, &running->context);
}

void task_wake(struct task *task)
{
    if (task != NULL)
        task->wake_at_ms = now_ms;
}

void task_pause(struct task *task, bool is_paused)
{
    if (task != NULL)
        task->is_paused = is_paused;
}

bool task_is_paused(const struct task *task) { return task != NULL && task->is_paused; }

struct task *task_running(void) { return running; }

int task_slot(void) { return running == NULL ? -1 : running->owner; }

void tasks_run(void (*root)(void *), void *argument)
{
    struct task *first = task_start(root, argument, -1);

    while (!first->has_ended) {
        running = next_task();
        swapcontext(&scheduler, &running->context);
        running = NULL;
    }
}
