/** One prober's result: the ports it was asked to connect to, and those it reached. */
export type TrialProbeResult<W> = {
  readonly witness: W
  readonly asked: readonly number[]
  readonly reached: readonly number[]
}

/**
 * The outcome of a firewall trial. `witnessed`: every port was reached and no prober was blocked. `doubted`:
 * a prober was blocked. `open`: results are still missing.
 */
export type TrialVerdict<W> =
  | { readonly kind: 'witnessed' | 'open' }
  | { readonly kind: 'doubted'; readonly witness: W; readonly missed: readonly number[] }

/**
 * Evaluates a firewall trial from its probe results. Every required port must be reached, and one blocked
 * prober outweighs all that got through.
 */
export const evaluateTrial = <W>(
  required: readonly number[],
  results: readonly TrialProbeResult<W>[],
): TrialVerdict<W> => {
  for (const { witness, asked, reached } of results) {
    const missed = asked.filter((port) => !reached.includes(port))
    if (missed.length > 0) return { kind: 'doubted', witness, missed }
  }
  const reached = new Set(results.flatMap((result) => result.reached))
  return { kind: required.length > 0 && required.every((port) => reached.has(port)) ? 'witnessed' : 'open' }
}
