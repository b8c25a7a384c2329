import { type ClusterSpec, type Finding, createMessage } from '@drover/protocol'
import { summarizeApprovedManifest } from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../resolve/resolve-input.ts'

/** Maps each add-on object that holds data to its add-on's name. */
const dataObjectsIn = ({ addons = [] }: Pick<ClusterSpec, 'addons'>): ReadonlyMap<string, string> =>
  new Map(
    addons.flatMap(({ name, manifest }) => {
      if (name === 'longhorn') return [['its volumes', name] as const]
      const objects = manifest === undefined ? [] : summarizeApprovedManifest(manifest).dataObjects
      return objects.map((object) => [object, name] as const)
    }),
  )

/** Objects removed from a spec are deleted, so the operator is warned if that deletes data. */
export const checkRemovedAddons = ({ approved, spec }: ResolveInput): readonly Finding[] => {
  if (approved?.addons === undefined) return []
  const stays = dataObjectsIn(spec)
  const gone = [...dataObjectsIn(approved)].filter(([what]) => !stays.has(what))
  return [...new Set(gone.map(([, name]) => name))].map((name) => {
    const what = gone.flatMap(([one, of]) => (of === name ? [one] : [])).join(', ')
    return finding(
      'asks',
      createMessage(name === 'longhorn' ? 'finding.longhorn-leaves' : 'finding.addon-data', { name, what }),
    )
  })
}
