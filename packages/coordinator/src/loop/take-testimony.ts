import type { FromAgent, HostId, Witness } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { Asked, Trial } from '../world/trial.ts'
import { keepRoundTrips } from './keep-round-trips.ts'
import { weighTrial } from './weigh-trial.ts'

type Told = FromAgent<'probed'>

const isReached = (result: Told['results'][number]): boolean =>
  result.outcome === 'open' || result.outcome === 'refused'

/**
 * Records a prober's result. It only counts if it answers the open probe that was sent to this prober for the
 * rules now on trial.
 */
export const takeTestimony = async (context: Context, witness: Witness, told: Told): Promise<void> => {
  for (const [host, trial] of context.world.trials) {
    const asked = trial.asked.get(witness)
    if (asked?.id !== told.id) continue
    if (witness !== 'coordinator' && witness !== 'operator')
      await keepRoundTrips(
        context,
        witness,
        told.results.filter((result) => result.host === host),
      )
    const heard: Trial = {
      ...trial,
      asked: new Map([...trial.asked, [witness, answered(asked, { host, told })]]),
    }
    context.world.trials.set(host, heard)
    context.wake(trial.cluster)
    await weighTrial(context, host, heard)
    return
  }
}

/** An unreached port is probed once more, because a busy machine occasionally drops a connection. */
const answered = (asked: Asked, of: { readonly host: HostId; readonly told: Told }): Asked => {
  const results = of.told.results.filter(
    (result) => result.host === of.host && result.ip === asked.ip && isReached(result),
  )
  const reached = asked.ports.filter((port) => results.some((result) => result.port === port))
  return reached.length < asked.ports.length && !asked.again ? { ...asked, id: null } : { ...asked, reached }
}
