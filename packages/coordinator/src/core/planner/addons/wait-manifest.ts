import {
  type HostFacts,
  type Message,
  createMessage,
  type ClusterViewPatch,
  type Wait,
} from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'

/** How long an add-on may take to become ready. Large images may have to be pulled over a slow link first. */
const TIMEOUT_MS = 15 * 60_000

/** A manifest file that isn't ready yet, with the reported reason. */
export type PendingManifest = {
  readonly name: string
  readonly said: string | null
  readonly isLeaving: boolean
}

const assumeReady = (servers: readonly Member[], name: string): ClusterViewPatch => ({
  hosts: Object.fromEntries(
    servers.flatMap(({ id, own: { manifests } }): [string, Partial<HostFacts>][] => {
      const status = manifests[name]
      const ready = { applied: true, ready: true, said: null }
      return status === undefined
        ? []
        : [[id, { manifests: { ...manifests, [name]: { ...status, ...ready } } }]]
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
export const waitForManifest = (servers: readonly Member[], pending: PendingManifest): Wait => {
  const { name, isLeaving } = pending
  return {
    kind: 'manifest',
    key: `manifest@${name}`,
    reason: reasonOf(pending),
    on: servers.slice(0, 1).map(({ id }) => id),
    endsWhen: isLeaving ? createMessage('wait.manifest.gone.ends') : createMessage('wait.manifest.ends'),
    limit: TIMEOUT_MS,
    assume: assumeReady(servers, name),
  }
}
