import { type HostId, say, type Witness } from '@drover/protocol'
import type { Context } from '../context.ts'
import { judgeTrial } from '../core/planner/firewall/judge-trial.ts'
import { nameOf } from '../world/name-of.ts'
import { isPending, type Trial } from '../world/trial.ts'

/** Returns a prober's display name. */
export const witnessName = ({ world }: Context, witness: Witness): string => {
  if (witness === 'coordinator') return 'the coordinator'
  return witness === 'operator' ? 'the drover command' : nameOf(world, witness)
}

/**
 * Evaluates a firewall trial once no probe is pending, stores the verdict and emits it as an event. Returns
 * the trial unchanged while it is undecided.
 */
export const weighTrial = async (context: Context, host: HostId, trial: Trial): Promise<Trial> => {
  const entries = [...trial.asked]
  if (trial.witnessed || trial.doubt !== null || entries.some(([, asked]) => isPending(asked, context.now())))
    return trial
  const told = entries.flatMap(([witness, { ports, reached }]) =>
    reached === null ? [] : [{ witness, asked: ports, reached }],
  )
  const verdict = judgeTrial(trial.required, told)
  if (verdict.kind === 'open') return trial
  const name = nameOf(context.world, host)
  const by = told.map(({ witness }) => witnessName(context, witness)).join(', ')
  const doubt =
    verdict.kind === 'doubted'
      ? say('witness.doubt', {
          witness: witnessName(context, verdict.witness),
          ports: verdict.missed.join(', '),
        })
      : null
  const judged: Trial = { ...trial, witnessed: doubt === null, doubt }
  context.world.trials.set(host, judged)
  await context.tell({
    at: context.now(),
    cluster: trial.cluster,
    host: name,
    said: doubt ?? say('witness.reached', { host: name, witnesses: by, ports: trial.required.join(', ') }),
  })
  context.wake(trial.cluster)
  return judged
}
