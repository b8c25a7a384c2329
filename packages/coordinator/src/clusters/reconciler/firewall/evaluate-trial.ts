import { type HostId, createMessage, type FirewallProber } from '@drover/protocol'
import type { Context } from '../../../fleet/context.ts'
import { evaluateFirewallTrial } from '../../../core/planner/firewall/evaluate-trial.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { isProbePending, type FirewallTrial } from '../../../fleet/state/firewall-trial.ts'

type Deps = Pick<Context, 'state' | 'now' | 'wake' | 'emitEvent'>

/** Returns the display name of the host, coordinator or CLI that tests a firewall from outside. */
export const firewallProberName = ({ state }: Deps, prober: FirewallProber): string => {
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
