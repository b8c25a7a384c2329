import type { ToCoordinatorBody, HostId, FirewallProber } from '@drover/protocol'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import type { FirewallTrialProbe, FirewallTrial } from '../../../fleet/state/firewall-trial.ts'
import { recordRoundTrips } from '../record-round-trips.ts'
import { concludeFirewallTrial } from './evaluate-trial.ts'

type Deps = CommitDeps & Pick<Context, 'wake' | 'emitEvent'>

type ProbeReport = ToCoordinatorBody<'probed'>

const isReached = (result: ProbeReport['results'][number]): boolean =>
  result.outcome === 'open' || result.outcome === 'refused'

/**
 * Records the result of a connection test through a host's new firewall rules. It is ignored unless it
 * answers this prober's open request for the rules now being tested.
 */
export const handleFirewallProbeResult = async (
  context: Deps,
  prober: FirewallProber,
  report: ProbeReport,
): Promise<void> => {
  for (const [host, trial] of context.state.trials) {
    const probe = trial.asked.get(prober)
    if (probe?.id !== report.id) continue
    if (prober !== 'coordinator' && prober !== 'operator' && prober !== host)
      await recordRoundTrips(
        context,
        prober,
        report.results.filter((result) => result.host === host),
      )
    const updated: FirewallTrial = {
      ...trial,
      asked: new Map([...trial.asked, [prober, withResult(probe, { host, report })]]),
    }
    context.state.trials.set(host, updated)
    context.wake(trial.cluster)
    await concludeFirewallTrial(context, host, updated)
    return
  }
}

/**
 * Returns the probe updated with its result. If the first attempt missed a port, it is marked for one retry
 * instead, because a busy machine occasionally drops a connection.
 */
const withResult = (
  probe: FirewallTrialProbe,
  source: { readonly host: HostId; readonly report: ProbeReport },
): FirewallTrialProbe => {
  const results = source.report.results.filter(
    (result) => result.host === source.host && result.ip === probe.ip && isReached(result),
  )
  const reached = probe.ports.filter((port) => results.some((result) => result.port === port))
  return reached.length < probe.ports.length && !probe.again ? { ...probe, id: null } : { ...probe, reached }
}
