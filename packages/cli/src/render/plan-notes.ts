import type { ForecastShown } from '@drover/protocol'

/** Returns true if the plan has an error that approval can't override. */
export const isFatal = ({ findings }: ForecastShown): boolean =>
  findings.some(({ level }) => level === 'fatal')

/**
 * Explains why a plan has no steps: there is nothing to do, errors prevented planning, or it only replaces an
 * earlier approval.
 */
export const noSteps = (forecast: ForecastShown): string => {
  if (isFatal(forecast)) return 'There are no steps: see the errors.'
  return forecast.quiet
    ? 'Nothing to do: the cluster matches its spec.'
    : 'No steps: the hosts already match this spec. Approving it replaces what was approved before, so a run or deletion that is still in progress ends.'
}

/** Describes what Drover does when a step fails. Approving the plan approves this too. */
export const onFailure = (forecast: ForecastShown): readonly string[] => {
  if (isFatal(forecast)) return []
  return [
    `A failed step is undone and retried up to ${String(forecast.retries)} times, then the run asks you.`,
    ...(forecast.removesLearner
      ? ["A server lost before it's a voter is removed from etcd, so the next can join."]
      : []),
  ]
}
