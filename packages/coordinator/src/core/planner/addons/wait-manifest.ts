import {
  type HostFacts,
  type Message,
  createMessage,
  type ClusterViewPatch,
  type PlannerInput,
  type Wait,
} from '@drover/protocol'
import { addonTimeoutMinutes } from '@drover/protocol/spec'
import type { Member } from '../cluster-state/members.ts'

/** A manifest file that isn't ready yet, with the reported reason. */
type PendingManifest = {
  readonly name: string
  /** The add-on that it belongs to, unless it is being removed. */
  readonly addon?: string | undefined
  readonly said: string | null
  readonly isLeaving: boolean
}

const assumeReady = (servers: readonly Member[], name: string): ClusterViewPatch => ({
  hosts: Object.fromEntries(
    servers.flatMap(({ id, own: { manifests } }): [string, Partial<HostFacts>][] => {
      const status = manifests[name]
      const ready = { applied: true, ready: true, said: null }
      if (status === undefined) return []
      const { chart: _chart, ...rest } = status
      return [[id, { manifests: { ...manifests, [name]: { ...rest, ...ready } } }]]
    }),
  ),
})

const reasonOf = ({ name, said: message, isLeaving }: PendingManifest): Message => {
  if (isLeaving)
    return message === null
      ? createMessage('wait.manifest.gone', { name })
      : createMessage('wait.manifest.gone.why', { name, why: message })
  return message === null
    ? createMessage('wait.manifest', { name })
    : createMessage('wait.manifest.why', { name, why: message })
}

/**
 * Waits until k3s has applied a manifest and its pods are ready, or until a removed manifest's objects are
 * gone.
 */
export const waitForManifest = (
  input: PlannerInput,
  servers: readonly Member[],
  pending: PendingManifest,
): Wait => {
  const { name, isLeaving } = pending
  const addon = input.spec.addons?.find((one) => one.name === pending.addon)
  return {
    kind: 'manifest',
    // The key differs while no run is active, so that earlier waiting doesn't count towards a run's time
    // limit.
    key: `manifest@${name}${input.isIdle ? '/idle' : ''}`,
    reason: reasonOf(pending),
    on: servers.slice(0, 1).map(({ id }) => id),
    endsWhen: isLeaving ? createMessage('wait.manifest.gone.ends') : createMessage('wait.manifest.ends'),
    limit: addonTimeoutMinutes(addon ?? {}) * 60_000,
    assume: assumeReady(servers, name),
  }
}
