/**
 * The value from which a lost counter restarts, higher than any earlier one. A decreasing counter would look
 * like a host that was rolled back.
 */
export const restartedCounterValue = (): number => Math.floor(Date.now() / 1000)
