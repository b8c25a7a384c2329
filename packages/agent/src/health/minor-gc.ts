/**
 * Runs a minor garbage collection, which takes about 0.5 ms. Otherwise V8 waits until both semispaces (2 MB)
 * are full, and they stay resident while the agent is idle. Does nothing unless Node runs with --expose-gc.
 */
export const runMinorGc = (): void => globalThis.gc?.({ type: 'minor' })
