import type { Action, Held, HostId, K3sConfig, PlanInput, Said } from '@drover/protocol'
import { heldBy } from '../rotations/held.ts'
import type { Member } from '../servers/members.ts'
import { makeAction } from './action.ts'
import { hostConfig } from './host-config.ts'

/**
 * `incarnation` and `seed` go into the host's claim, and `why` builds the reason from the config. `held`
 * overrides the cluster's current credential generations.
 */
type About = {
  readonly incarnation: number
  readonly seed: HostId
  readonly why: (config: K3sConfig) => Said
  readonly held?: Held | undefined
}

/** Builds the action that writes a member's k3s config, tokens, systemd unit and claim. */
export const configAction = (
  input: PlanInput,
  { id, role }: Pick<Member, 'id' | 'role'>,
  { incarnation, seed, why, held = heldBy(input, role) }: About,
): Action => {
  const config = hostConfig(input, id)
  const claim = { cluster: input.spec.cluster, incarnation, seed }
  return makeAction(
    ['k3s.config', id],
    { role, claim, config, ...(held === undefined ? {} : { held }) },
    why(config),
  )
}
