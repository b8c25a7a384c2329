import { type HostFacts, type Said, say, type ViewPatch, type Wait } from '@drover/protocol'
import type { Member } from '../servers/members.ts'

/** Large images may have to be pulled over a slow link first. */
const LIMIT = 15 * 60_000

/** A manifest file that isn't ready yet, with the reported reason. */
export type Late = { readonly name: string; readonly said: string | null; readonly isLeaving: boolean }

const assumeReady = (servers: readonly Member[], name: string): ViewPatch => ({
  hosts: Object.fromEntries(
    servers.flatMap(({ id, own: { manifests } }): [string, Partial<HostFacts>][] => {
      const told = manifests[name]
      const ready = { applied: true, ready: true, said: null }
      return told === undefined ? [] : [[id, { manifests: { ...manifests, [name]: { ...told, ...ready } } }]]
    }),
  ),
})

const reasonOf = ({ name, said, isLeaving }: Late): Said => {
  if (isLeaving)
    return said === null
      ? say('wait.manifest.gone', { name })
      : say('wait.manifest.gone.why', { name, why: said })
  return said === null ? say('wait.manifest', { name }) : say('wait.manifest.why', { name, why: said })
}

/**
 * Waits until k3s has applied a manifest and its pods are ready, or until a removed manifest's objects are
 * gone.
 */
export const waitManifest = (servers: readonly Member[], late: Late): Wait => {
  const { name, isLeaving } = late
  return {
    key: `manifest@${name}`,
    reason: reasonOf(late),
    on: servers.slice(0, 1).map(({ id }) => id),
    endsWhen: isLeaving ? say('wait.manifest.gone.ends') : say('wait.manifest.ends'),
    limit: LIMIT,
    assume: assumeReady(servers, name),
  }
}
