/* Tests that requests are answered once and leak nothing if the control thread is full or stopping.
 * There are no real workers, and their queue also counts as full. */
#include "node/life/thread.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sodium.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "base/log.h"
#include "hsm/join_token.h"
#include "node/control/wait.h"
#include "node/descriptors.h"
#include "node/disk/boot.h"
#include "node/dispatch.h"
#include "node/request/own_request.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

static char dir[256];
static char data[300], socket_path[300];
static struct node_config config;
static struct node node = {.descriptors = descriptors};
static uv_loop_t loop;
static unsigned answered, ran;
static enum qh_err answer;
static char answer_detail[256];
static bool gathering;

static bool no_room(struct request *request, enum request_place place)
{
    (void)request;
    (void)place;
    return false;
}

static void gather(bool on)
{
    gathering = on;
}

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    (void)snprintf(data, sizeof data, "%s/data", dir);
    (void)snprintf(socket_path, sizeof socket_path, "%s/control", dir);
    config.data = data;
    config.control = socket_path;
    config.state = dir;
    config.request_timeout_ms = 60000;
    (void)snprintf(config.node, sizeof config.node, "eu-1");
    node.config = &config;
    node.post[REQUEST_SLOW] = no_room;
    node.gather = gather;
    log_set_level(LOG_LEVEL_ERROR);
    ck_assert_int_eq(view_new(&node.view), QH_OK);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(control_thread_start(&node, &loop), QH_OK);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static void deliver(struct request *request)
{
    answered++;
    answer = (enum qh_err)request->response->error;
    (void)snprintf(answer_detail, sizeof answer_detail, "%s",
                   request->response->detail != NULL ? request->response->detail : "");
    request_free(request);
}

static struct caller caller = {.node = &node,
                               .principal.origin = REQUEST_FROM_CONTROL,
                               .resume = request_resume_on_control,
                               .deliver = deliver};

static struct request *new_request(void)
{
    Quadhsm__Request *message = wire_zalloc(sizeof *message);
    struct request *request;

    ck_assert_ptr_nonnull(message);
    quadhsm__request__init(message);
    message->id = 1;
    request = request_new(&caller, message);
    ck_assert_ptr_nonnull(request);
    return request;
}

/* ---- what finds no room ---- */

static enum qh_err init(void)
{
    struct request *request = new_request();
    Quadhsm__NodeInit *init = wire_zalloc(sizeof *init);

    quadhsm__node_init__init(init);
    init->cluster_name = wire_string("test");
    init->admin_name = wire_string("admin");
    init->so_password = wire_bytes((struct bytes){(const uint8_t *)"password", 8});
    request->message->op_case = QUADHSM__REQUEST__OP_NODE_INIT;
    request->message->node_init = init;
    dispatch_handle(request);
    return answer;
}

START_TEST(an_init_that_finds_no_worker_can_be_repeated)
{
    ck_assert_int_eq(init(), QH_EBUSY);
    ck_assert_int_eq(init(), QH_EBUSY);
    ck_assert_uint_eq(answered, 2);
}
END_TEST

static enum qh_err join(void)
{
    struct request *request = new_request();
    Quadhsm__NodeJoin *join = wire_zalloc(sizeof *join);
    struct join_token token = {.address_count = 1};
    struct secret *text;

    ck_assert_int_eq(secret_new(JOIN_TOKEN_SECRET_SIZE, &token.secret), QH_OK);
    (void)snprintf(token.addresses[0].host, sizeof token.addresses[0].host, "127.0.0.1");
    token.addresses[0].port = 7600;
    ck_assert_int_eq(join_token_make(&token, &text), QH_OK);
    quadhsm__node_join__init(join);
    join->token = wire_string((const char *)secret_view(text));
    secret_free(text);
    join_token_close(&token);
    request->message->op_case = QUADHSM__REQUEST__OP_NODE_JOIN;
    request->message->node_join = join;
    dispatch_handle(request);
    return answer;
}

/* The kernel answers like this when fs.aio-max-nr is reached. */
static void use_up_asynchronous_io(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_io_setup, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAGAIN),
    };
    const struct sock_fprog program = {sizeof steps / sizeof steps[0], steps};

    ck_assert_int_eq(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    ck_assert_int_eq(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
}

START_TEST(init_and_join_name_the_lack_of_asynchronous_io)
{
    use_up_asynchronous_io();
    ck_assert_int_eq(_i == 0 ? init() : join(), QH_ESYSTEM);
    ck_assert_ptr_nonnull(strstr(answer_detail, "fs.aio-max-nr"));
}
END_TEST

START_TEST(a_join_that_finds_no_worker_leaves_the_directory_as_it_was)
{
    uint8_t cluster[16];

    ck_assert_int_eq(join(), QH_EBUSY);
    ck_assert_int_eq(boot_inspect(&config, cluster), QH_ENOTFOUND);
    ck_assert_int_eq(join(), QH_EBUSY);
}
END_TEST

/* ---- the end ---- */

static void run(struct request *request)
{
    ran++;
    request_free(request);
}

static void on_stopped(void *stopped_data)
{
    *(bool *)stopped_data = true;
}

/* The test posts an answer in the same way as the control socket. */
START_TEST(a_blocked_thread_sends_clients_away_and_keeps_the_requests_of_its_socket)
{
    struct request *request = new_request();

    atomic_store(&node.control_blocked, true);
    request->origin = REQUEST_FROM_CLIENT;
    request_run_on(request, REQUEST_CONTROL, run);
    ck_assert_uint_eq(answered, 1);
    ck_assert_int_eq(answer, QH_EBUSY);
    request_run_on(new_request(), REQUEST_CONTROL, run);
    ck_assert_uint_eq(answered, 1);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert_uint_eq(ran, 1);
}
END_TEST

START_TEST(a_withdrawn_node_lets_no_request_wait_for_a_revision)
{
    control_wait(new_request(), 5, false, run);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert_uint_eq(answered, 0);
    atomic_store(&node.withdrawn, true);
    while (answered == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert_int_eq(answer, QH_ESTALE);
    control_wait(new_request(), 0, true, run);
    ck_assert_uint_eq(answered, 2);
    ck_assert_int_eq(answer, QH_EBUSY);
}
END_TEST

START_TEST(an_answer_on_its_way_when_the_node_stops_is_delivered)
{
    struct request *request = new_request();
    bool stopped = false;

    request->answered = true;
    request->run = run;
    ck_assert(node.post[REQUEST_CONTROL](request, REQUEST_CONTROL));
    request = new_request();
    request->run = run;
    ck_assert(node.post[REQUEST_CONTROL](request, REQUEST_CONTROL));
    control_thread_stop(node.control, on_stopped, &stopped);
    ck_assert(stopped);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert_uint_eq(ran, 1);
    ck_assert_uint_eq(answered, 1);
    ck_assert_int_eq(answer, QH_ECANCELED);
}
END_TEST

static void refuse_token(struct request *request)
{
    ck_assert_int_eq(request->origin, REQUEST_FROM_CONTROL);
    request_answer(request, QH_EREFUSED, request->message->node_join->token);
}

static void begin_later(struct request *request)
{
    request_run_on(request, REQUEST_CALLER, refuse_token);
}

static void on_own_answer(void *text, enum qh_err err, const char *detail)
{
    answered++;
    answer = err;
    (void)snprintf(text, 16, "%s", detail);
}

/* Round 0 answers at once. Round 1 first returns to the caller's thread. */
START_TEST(an_own_request_has_a_copy_of_the_message_and_is_answered_in_a_later_turn)
{
    char token[] = "original", detail[16];
    Quadhsm__Request message;
    Quadhsm__NodeJoin join;

    quadhsm__request__init(&message);
    quadhsm__node_join__init(&join);
    join.token = token;
    message.op_case = QUADHSM__REQUEST__OP_NODE_JOIN;
    message.node_join = &join;
    node.begin = _i == 0 ? refuse_token : begin_later;
    ck_assert_int_eq(own_request_send(&node, &message, on_own_answer, detail), QH_OK);
    token[0] = 'X';
    ck_assert_uint_eq(answered, 0);
    while (answered == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert_int_eq(answer, QH_EREFUSED);
    ck_assert_str_eq(detail, "original");
}
END_TEST

START_TEST(answers_are_not_held_back_once_the_node_stops)
{
    bool stopped = false;

    (void)uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert(gathering);
    control_thread_stop(node.control, on_stopped, &stopped);
    ck_assert(!gathering);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    ck_assert(!gathering);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("control");
    TCase *tcase = tcase_create("control");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, an_init_that_finds_no_worker_can_be_repeated);
    tcase_add_loop_test(tcase, init_and_join_name_the_lack_of_asynchronous_io, 0, 2);
    tcase_add_test(tcase, a_join_that_finds_no_worker_leaves_the_directory_as_it_was);
    tcase_add_test(tcase, an_answer_on_its_way_when_the_node_stops_is_delivered);
    tcase_add_loop_test(
        tcase, an_own_request_has_a_copy_of_the_message_and_is_answered_in_a_later_turn, 0, 2);
    tcase_add_test(tcase, answers_are_not_held_back_once_the_node_stops);
    tcase_add_test(tcase, a_blocked_thread_sends_clients_away_and_keeps_the_requests_of_its_socket);
    tcase_add_test(tcase, a_withdrawn_node_lets_no_request_wait_for_a_revision);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
