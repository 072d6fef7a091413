/* Keeps the budget for hedges and retries. See budget.h. */
#include "client/policy/budget.h"

#include "base/number.h"

void budget_deposit(struct budget *budget)
{
    budget->full_ms -= number_min(budget->full_ms, BUDGET_MS_PER_TOKEN / BUDGET_CALLS_PER_TOKEN);
}

bool budget_withdraw(struct budget *budget, uint64_t now_ms)
{
    uint64_t full_ms = number_max(budget->full_ms, now_ms) + BUDGET_MS_PER_TOKEN;

    if (full_ms > now_ms + BUDGET_TOKENS_MAX * BUDGET_MS_PER_TOKEN) {
        return false;
    }
    budget->full_ms = full_ms;
    return true;
}
