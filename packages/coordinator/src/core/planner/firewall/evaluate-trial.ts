/**
 * The result from one machine (`witness`) that tested new firewall rules: the ports it was asked to connect
 * to, and those it reached.
 */
export type TrialProbeResult<W> = {
  readonly witness: W
  readonly asked: readonly number[]
  readonly reached: readonly number[]
}

/**
 * The outcome of testing new firewall rules from other machines. `witnessed`: every port was reached and no
 * machine was blocked. `doubted`: one was blocked. `open`: results are still missing.
 */
export type FirewallTrialVerdict<W> =
  | { readonly kind: 'witnessed' | 'open' }
  | { readonly kind: 'doubted'; readonly witness: W; readonly missed: readonly number[] }

/**
 * Decides from the probe results whether new firewall rules passed their test. Every required port must be
 * reached, and a single blocked probe fails the test even if others got through.
 */
export const evaluateFirewallTrial = <W>(
  required: readonly number[],
  results: readonly TrialProbeResult<W>[],
): FirewallTrialVerdict<W> => {
  for (const { witness, asked, reached } of results) {
    const missed = asked.filter((port) => !reached.includes(port))
    if (missed.length > 0) return { kind: 'doubted', witness, missed }
  }
  const reached = new Set(results.flatMap((result) => result.reached))
  return { kind: required.length > 0 && required.every((port) => reached.has(port)) ? 'witnessed' : 'open' }
}
