/* Writes a history as a correct cluster would give it, of any length, to measure the checker:
 *
 *   qh-make-history CALLS [SEED] >history.jsonl */
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tests/unit/fixture/history_model.h"
#include "tests/unit/fixture/history_signer.h"

static void write_line(const struct line *line)
{
    char text[LINE_SIZE_MAX];
    size_t size;

    QH_ASSERT(line_write(line, text, &size) == QH_OK);
    QH_ASSERT(fwrite(text, 1, size, stdout) == size);
}

static void emit(void *data, const struct line_call *call)
{
    struct line line = {.call = *call};
    char text[LINE_DATA_ROOM];

    if (call->operation == LINE_CREATE) {
        signer_give_public(data, &line.call);
    } else if (call->operation == LINE_SIGN && call->outcome == LINE_OK) {
        signer_sign(data, text, line_signed_data(call, text), &line.call);
    }
    write_line(&line);
}

int main(int argc, char **argv)
{
    const struct line run = {.is_run = true,
                             .run = {.run = MODEL_RUN, .host = "model", .boot = "model"}};
    struct model_options options = {.clients = 8, .seed = 1};
    EVP_PKEY *pair;

    if (argc < 2 || argc > 3) {
        (void)fprintf(stderr, "usage: qh-make-history CALLS [SEED]\n");
        return 2;
    }
    options.calls = (uint32_t)strtoul(argv[1], NULL, 10);
    options.seed = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    pair = signer_new();
    write_line(&run);
    model_run(&options, emit, pair);
    EVP_PKEY_free(pair);
    return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
