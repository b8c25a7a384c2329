import type {
  Action,
  CredentialGenerations,
  HostId,
  K3sConfig,
  PlannerInput,
  Message,
} from '@drover/protocol'
import { credentialGenerationsFor } from '../desired-state/rotation.ts'
import type { Member } from '../cluster-state/members.ts'
import { makeAction } from './action.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { fileOrdersFor } from '../desired-state/spec-files.ts'

/**
 * `incarnation` (restore generation) and `seed` (first server) go into the host's cluster membership record.
 * `why` builds the action's reason from the config. `held`, if set, replaces the cluster's current credential
 * generations.
 */
type ConfigActionOptions = {
  readonly incarnation: number
  readonly seed: HostId
  readonly why: (config: K3sConfig) => Message
  readonly held?: CredentialGenerations | undefined
}

/**
 * Builds the action that writes a host's k3s config, tokens, files, systemd unit and cluster membership
 * record (claim).
 */
export const writeK3sConfigAction = (
  input: PlannerInput,
  { id, role }: Pick<Member, 'id' | 'role'>,
  { incarnation, seed, why, held = credentialGenerationsFor(input, role) }: ConfigActionOptions,
): Action => {
  const config = hostConfig(input, id)
  const claim = { cluster: input.spec.cluster, incarnation, seed }
  const files = fileOrdersFor(input, id)
  const secrets = Object.fromEntries(files.flatMap((file) => Object.entries(file.secrets ?? {})))
  return makeAction(
    ['k3s.config', id],
    {
      role,
      claim,
      config,
      ...(held === undefined ? {} : { held }),
      ...(files.length === 0 ? {} : { files }),
      ...(Object.keys(secrets).length === 0 ? {} : { secrets }),
    },
    why(config),
  )
}
