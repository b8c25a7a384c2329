import { type ClusterSpec, type Finding, say } from '@drover/protocol'
import { approvedManifest } from '../../spec/manifest-summary.ts'
import { finding } from '../findings/finding.ts'
import type { SettleInput } from './settle-input.ts'

/** What of the add-ons of a spec holds data, by its name, with the add-on that it is of. */
const dataIn = ({ addons = [] }: Pick<ClusterSpec, 'addons'>): ReadonlyMap<string, string> =>
  new Map(
    addons.flatMap(({ name, manifest }) => {
      if (name === 'longhorn') return [['its volumes', name] as const]
      const objects = manifest === undefined ? [] : approvedManifest(manifest).dataObjects
      return objects.map((object) => [object, name] as const)
    }),
  )

/** What is taken out of a spec is deleted: where that takes data along, whoever approves it has to know. */
export const findLeavingAddons = ({ approved, spec }: SettleInput): readonly Finding[] => {
  if (approved?.addons === undefined) return []
  const stays = dataIn(spec)
  const gone = [...dataIn(approved)].filter(([what]) => !stays.has(what))
  return [...new Set(gone.map(([, name]) => name))].map((name) => {
    const what = gone.flatMap(([one, of]) => (of === name ? [one] : [])).join(', ')
    return finding(
      'asks',
      say(name === 'longhorn' ? 'finding.longhorn-leaves' : 'finding.addon-data', { name, what }),
    )
  })
}
