/* Applies faults. See act.h. */
#include "chaos/act.h"

#include <signal.h>

#include "chaos/firewall.h"
#include "chaos/kinds.h"

/* Send @signal to a node that must be running. */
static QH_RESULT signal_running(struct site *site, int signal)
{
    struct process node;
    enum qh_err err = site_signal(site, signal, &node);

    return err == QH_ENOTFOUND ? site_fail(site, "the node does not run") : err;
}

/* Send @signal to the node, unless it is down. */
static QH_RESULT signal_if_running(struct site *site, int signal)
{
    struct process node;
    enum qh_err err = site_signal(site, signal, &node);

    return err == QH_ENOTFOUND ? QH_OK : err;
}

static QH_RESULT check_running(struct site *site)
{
    return signal_running(site, 0);
}

/* A node that is already down is acceptable, because the end of these faults starts it. */
static QH_RESULT check_process(struct site *site)
{
    return signal_if_running(site, 0);
}

static QH_RESULT begin_kill(struct site *site)
{
    return site_stop(site, SIGKILL);
}

static QH_RESULT begin_restart(struct site *site)
{
    return site_stop(site, SIGTERM);
}

static QH_RESULT begin_freeze(struct site *site)
{
    return signal_running(site, SIGSTOP);
}

/* A node that died while it was frozen is not restarted. */
static QH_RESULT end_freeze(struct site *site)
{
    return signal_if_running(site, SIGCONT);
}

/* The controller transfers the leadership. No host has to do anything. */
static QH_RESULT check_nothing(struct site *site)
{
    (void)site;
    return QH_OK;
}

static const struct {
    QH_RESULT (*check)(struct site *site);
    QH_RESULT (*begin)(struct site *site);
    QH_RESULT (*end)(struct site *site);
} acts[FAULT_KINDS] = {
    [FAULT_KILL] = {check_process, begin_kill, site_start},
    [FAULT_POWER] = {check_process, begin_kill, site_start},
    [FAULT_FREEZE] = {check_running, begin_freeze, end_freeze},
    [FAULT_RESTART] = {check_process, begin_restart, site_start},
    [FAULT_CUT] = {network_check, network_begin, firewall_remove},
    [FAULT_CUT_LINK] = {network_check, network_begin, firewall_remove},
    [FAULT_DELAY] = {network_check, network_begin, firewall_remove},
    [FAULT_LOSS] = {network_check, network_begin, firewall_remove},
    [FAULT_BANDWIDTH] = {network_check, network_begin, firewall_remove},
    [FAULT_FORGET] = {network_check, network_begin, firewall_remove},
    [FAULT_DNS_HANG] = {dns_check, dns_begin, firewall_remove},
    [FAULT_DNS_FAIL] = {dns_check, dns_begin, firewall_remove},
    [FAULT_FULL_DISK] = {disk_check_fill, disk_fill, disk_empty},
    [FAULT_SLOW_DISK] = {disk_check_slow, disk_limit, disk_unlimit},
    [FAULT_HUNG_DISK] = {disk_check_hung, disk_limit, disk_unlimit},
    [FAULT_CLOCK] = {wrongclock_check, wrongclock_begin, wrongclock_end},
    [FAULT_TRANSFER] = {check_nothing, check_nothing, check_nothing},
    [FAULT_REPLACE] = {replace_check, replace_begin, replace_end},
    [FAULT_FADE] = {network_check, network_begin, firewall_remove},
    [FAULT_RECOVER] = {check_running, begin_restart, site_start},
    [FAULT_RESTORE] = {replace_check, replace_back_up, replace_end},
};

QH_RESULT act_check(struct site *site, enum fault_kind kind)
{
    bool queues = fault_holds_packets(kind) || kind == FAULT_DNS_HANG;
    enum qh_err err = acts[kind].check(site);

    return err == QH_OK && queues ? firewall_check_queue(site) : err;
}

QH_RESULT act_begin(struct site *site)
{
    return acts[site->task->fault.kind].begin(site);
}

QH_RESULT act_end(struct site *site)
{
    return acts[site->task->fault.kind].end(site);
}
