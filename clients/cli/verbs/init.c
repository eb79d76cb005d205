/* `holdfast init`: puts the daemon's questions to the user, and prints the definition. Standard
 * output gets only that file, so all else goes to standard error. */
#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/sanitize.h"
#include "base/format/wrap.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/verbs/init_apply.h"

enum { LINE_BYTES = 4096, WATCH_MS = 3000, WATCH_MS_MAX = 3'600'000 };

struct dialogue {
    struct cli *cli;
    const struct value *proposal;
    const struct value *shown; /* The proposal whose remarks were printed last; NULL: none. */
};

/* ------------------------------------------------------------------ printing */

static void print_wrapped(struct cli *cli, const char *label, const char *text)
{
    [[gnu::cleanup(bytes_release)]] struct bytes lines = BYTES_INIT;

    text = sanitize_for_terminal(&cli->arena, text, strlen(text));
    wrap_text(&lines, "", label, style_pages(cli, &cli->arena, text));
    if (lines.len > 0)
        fwrite(lines.data, 1, lines.len, cli->io->err);
}

static void print_new_remarks(struct dialogue *d)
{
    static const char *const kinds[][2] = {
        {"findings", ""}, {"notes", "Note: "}, {"gaps", "Not found out: "}};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        VALUE_EACH (remark, value_get(d->proposal, kinds[i][0]))
            if (remark->type == VALUE_STR &&
                !value_has_str(value_get(d->shown, kinds[i][0]), remark->str))
                print_wrapped(d->cli, kinds[i][1], remark->str);
    d->shown = d->proposal;
}

static void print_question(struct cli *cli, const struct value *question)
{
    fprintf(cli->io->err, "\n%s\n", text_field(&cli->arena, question, "text"));
    VALUE_EACH (choice, value_get(question, "choices"))
        fprintf(cli->io->err, "  %-12s  %s\n", text_field(&cli->arena, choice, "answer"),
                text_field(&cli->arena, choice, "text"));
}

static void print_steps(struct cli *cli, const struct value *steps)
{
    unsigned number = 0;

    fputs("\nNothing was changed. Next steps, as root:\n", cli->io->err);
    VALUE_EACH (step, steps) {
        print_wrapped(cli, arena_printf(&cli->arena, "%u. ", ++number), value_text(step, "text"));
        VALUE_EACH (command, value_get(step, "commands"))
            if (command->type == VALUE_STR)
                fprintf(cli->io->err, "       %s\n",
                        sanitize_for_terminal(&cli->arena, command->str, command->len));
    }
}

/* ------------------------------------------------------------------- asking */

/* Get the file to which the shell has redirected the output, so that the steps can name it. */
static const char *find_output_file(struct cli *cli)
{
    char path[PATH_MAX] = "", directory[PATH_MAX];
    int fd = fileno(cli->io->out);
    struct stat file;

    if (cli_has(cli, OPTION_JSON) || fd < 0 || fstat(fd, &file) != 0 || !S_ISREG(file.st_mode) ||
        file.st_nlink == 0 ||
        readlink(arena_printf(&cli->arena, "/proc/self/fd/%d", fd), path, sizeof path - 1) <= 0)
        return NULL;
    const char *name = strrchr(path, '/');
    bool is_here = name != NULL && getcwd(directory, sizeof directory) != NULL &&
                   strcmp(arena_printf(&cli->arena, "%s%s", directory, name), path) == 0;

    return arena_strdup(&cli->arena, is_here ? name + 1 : path);
}

/* A call that begins a watch leaves --data out, since the data may not be known yet. */
static int ask_cluster(struct dialogue *d, uint64_t watch_ms)
{
    struct cli *cli = d->cli;
    struct call call;

    call_init(&call, "group.propose", false);
    call_str(&call, "service", cli->operand);
    call_str(&call, "node",
             d->proposal != NULL ? value_text(d->proposal, "node") : cli->options[OPTION_NODE]);
    call_str(&call, "group", cli->options[OPTION_GROUP]);
    if (watch_ms > 0)
        call_uint(&call, "watch_ms", watch_ms);
    call_str(&call, "data", watch_ms > 0 ? nullptr : cli->options[OPTION_DATA]);
    call_str(&call, "address", cli->options[OPTION_ADDRESS]);
    if (cli->rest_count > 0) {
        struct sink *units = call_value(&call, "services");

        sink_array(units, cli->rest_count);
        for (unsigned i = 0; i < cli->rest_count; i++)
            sink_str(units, cli->rest[i]);
    }
    cli_add_list_option(cli, &call, OPTION_WITHOUT);
    cli_add_list_option(cli, &call, OPTION_DIRECTORIES);
    call_str(&call, "file", cli_has(cli, OPTION_APPLY) ? nullptr : find_output_file(cli));
    return cli_call(cli, &call, arena_printf(&cli->arena, "service %s", cli->operand), &cli->arena,
                    &d->proposal);
}

static bool can_ask_user(const struct cli *cli)
{
    return !cli_has(cli, OPTION_JSON) && cli->io->in != NULL && isatty(fileno(cli->io->in)) &&
           isatty(fileno(cli->io->err));
}

static enum option_id option_of(const struct value *question)
{
    const struct value *name = value_get(question, "name");

    return value_is_str(name, "directories") ? OPTION_DIRECTORIES
           : value_is_str(name, "data")      ? OPTION_DATA
                                             : OPTION_ADDRESS;
}

/* Get the user's next line that is not empty; NULL at the end of the input. */
static const char *read_answer(struct cli *cli, const char *prompt)
{
    uint64_t asked_ms = clock_boot_ms();
    char line[LINE_BYTES], *answer;
    size_t len;

    do {
        fprintf(cli->io->err, "%s: ", prompt);
        fflush(cli->io->err);
        if (fgets(line, sizeof line, cli->io->in) == NULL)
            return NULL;
        answer = line + strspn(line, " \t");
        for (len = strlen(answer); len > 0 && strchr(" \t\r\n", answer[len - 1]) != NULL;)
            len--;
    } while (len == 0);
    if (cli->deadline_ms != 0)
        cli->deadline_ms += clock_boot_ms() - asked_ms;
    return arena_strndup(&cli->arena, answer, len);
}

/* Ask until the cluster accepts an answer. It has said what was wrong with each other one. */
static int settle_question(struct dialogue *d, const struct value *question)
{
    struct cli *cli = d->cli;
    enum option_id option = option_of(question);
    int status;

    print_question(cli, question);
    do {
        cli->options[option] =
            read_answer(cli, arena_printf(&cli->arena, "--%s", option_specs[option].name));
        if (cli->options[option] == NULL) {
            fputc('\n', cli->io->err);
            cli_report(cli, NULL, ERROR_CANCELLED, "no definition was made", "");
            return CLI_FAILED;
        }
        status = ask_cluster(d, 0);
    } while (status != CLI_DONE && cli->refused == ERROR_INVALID_PARAMETER);
    return status;
}

static int refuse_to_guess(struct cli *cli, const struct value *questions)
{
    const char *options = NULL;

    VALUE_EACH (question, questions) {
        const char *name = option_specs[option_of(question)].name;

        if (!cli_has(cli, OPTION_JSON))
            print_question(cli, question);
        options = options == NULL ? arena_printf(&cli->arena, "--%s", name)
                                  : arena_printf(&cli->arena, "%s and --%s", options, name);
    }
    if (!cli_has(cli, OPTION_JSON))
        fputc('\n', cli->io->err);
    return cli_usage(cli, "init cannot ask without a terminal or with --json: give %s", options);
}

static void wait_for_user(struct cli *cli, bool until_enter, uint64_t watch_ms)
{
    uint64_t begun_ms = clock_boot_ms();

    if (until_enter) {
        fprintf(cli->io->err,
                "Holdfast now watches what the service writes, and what it connects to.\n"
                "Use the service as its clients do, and store something. Then press Enter: ");
        fflush(cli->io->err);
        for (int c = 0; c != '\n' && c != EOF;)
            c = fgetc(cli->io->in);
    } else {
        if (!cli_has(cli, OPTION_JSON))
            fprintf(cli->io->err, "Watching the service for %g s. Use it now, as its clients do.\n",
                    (double)watch_ms / 1000);
        fflush(cli->io->err);
        poll(nullptr, 0, (int)watch_ms);
    }
    if (cli->deadline_ms != 0)
        cli->deadline_ms += clock_boot_ms() - begun_ms;
}

static int watch_service(struct dialogue *d)
{
    struct cli *cli = d->cli;
    const char *time = cli->options[OPTION_WATCH];
    bool until_enter = time == nullptr && can_ask_user(cli);
    uint64_t watch_ms = until_enter ? WATCH_MS_MAX : WATCH_MS;

    if (time != nullptr && !duration_parse(time, 0, WATCH_MS_MAX, &watch_ms))
        return cli_usage(cli, "--watch needs a time of at most an hour, such as 30 or 2min");
    int status = watch_ms > 0 ? ask_cluster(d, watch_ms) : CLI_DONE;

    if (status == CLI_DONE && value_is_true(d->proposal, "is_watched"))
        wait_for_user(cli, until_enter, watch_ms);
    return status;
}

int run_init(struct cli *cli)
{
    struct dialogue d = {.cli = cli};
    int status = cli_has(cli, OPTION_APPLY) ? init_apply_check_place(cli) : CLI_DONE;

    if (status == CLI_DONE)
        status = watch_service(&d);
    if (status == CLI_DONE)
        status = ask_cluster(&d, 0);
    while (status == CLI_DONE) {
        const struct value *questions = value_array_or_empty(d.proposal, "questions");

        if (!cli_has(cli, OPTION_JSON))
            print_new_remarks(&d);
        if (questions->len == 0)
            break;
        status = can_ask_user(cli) ? settle_question(&d, questions->items)
                                   : refuse_to_guess(cli, questions);
    }
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, d.proposal);
    if (cli_has(cli, OPTION_APPLY)) {
        print_steps(cli, value_get(d.proposal, "steps"));
        return init_apply_steps(cli, d.proposal);
    }
    bool shows_file = isatty(fileno(cli->io->out));

    /* The file ends with the steps, so a terminal needs them only once. */
    if (shows_file)
        fprintf(cli->io->err, "\nNothing was changed. Save the following as %s.\n\n",
                text_field(&cli->arena, d.proposal, "file"));
    fputs(value_text(d.proposal, "definition"), cli->io->out);
    fflush(cli->io->out);
    if (!shows_file)
        print_steps(cli, value_get(d.proposal, "steps"));
    return CLI_DONE;
}
