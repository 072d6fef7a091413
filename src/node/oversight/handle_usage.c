/* Reads the usage log. */
#include "node/admin/handlers.h"
#include "node/usage/page.h"

static void run_read(struct request *request)
{
    request_answer(request, usage_page_read(request), NULL);
}

/* Reading is slow and logins wait for the same worker, so the size of a page is limited. */
void handle_usage_read(struct request *request)
{
    request_run_on(request, REQUEST_SLOW, run_read);
}
