import { createMessage, type FirewallProber, type HostId, type ToCoordinatorBody } from '@drover/protocol'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import {
  type FirewallTrial,
  type FirewallTrialProbe,
  isProbePending,
} from '../../../fleet/state/firewall-trial.ts'
import { recordRoundTrips } from '../../plans/measure-round-trips.ts'
import { evaluateFirewallTrial } from '../../../core/planner/firewall/trial.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'

/** Returns the display name of the host, coordinator or CLI that tests a firewall from outside. */
const firewallProberName = ({ state }: Deps, prober: FirewallProber): string => {
  if (prober === 'coordinator') return 'the coordinator'
  return prober === 'operator' ? 'the drover command' : hostNameOf(state, prober)
}

/**
 * Decides whether a host's new firewall rules passed their connection tests, once no test is pending, then
 * stores the verdict and emits an event. Returns the trial unchanged while it is undecided.
 */
export const concludeFirewallTrial = async (
  context: Deps,
  host: HostId,
  trial: FirewallTrial,
): Promise<FirewallTrial> => {
  const entries = [...trial.asked]
  if (
    trial.witnessed ||
    trial.doubt !== null ||
    entries.some(([, probe]) => isProbePending(probe, context.now()))
  )
    return trial
  const results = entries.flatMap(([prober, { ports, reached }]) =>
    reached === null ? [] : [{ witness: prober, asked: ports, reached }],
  )
  const verdict = evaluateFirewallTrial(trial.required, results)
  if (verdict.kind === 'open') return trial
  const name = hostNameOf(context.state, host)
  const by = results.map(({ witness: prober }) => firewallProberName(context, prober)).join(', ')
  const doubt =
    verdict.kind === 'doubted'
      ? createMessage('witness.doubt', {
          witness: firewallProberName(context, verdict.witness),
          ports: verdict.missed.join(', '),
        })
      : null
  const concluded: FirewallTrial = { ...trial, witnessed: doubt === null, doubt }
  context.state.trials.set(host, concluded)
  await context.emitEvent({
    at: context.now(),
    cluster: trial.cluster,
    host: name,
    said:
      doubt ??
      createMessage('witness.reached', { host: name, witnesses: by, ports: trial.required.join(', ') }),
  })
  context.wake(trial.cluster)
  return concluded
}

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
