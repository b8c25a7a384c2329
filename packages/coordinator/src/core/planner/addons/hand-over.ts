import {
  type AddonSpec,
  type ClusterSpec,
  createMessage,
  type Finding,
  formatNameList,
  type HostId,
  k3sAddonName,
} from '@drover/protocol'
import { knownAddon, managedAddonsOf } from '@drover/protocol/spec'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { finding } from '../finding.ts'

/** The suffixes of the files that are applied before an add-on's main file. */
export const PREREQUISITE_SUFFIXES = ['-crds', '-login']

/** Returns the add-ons that another tool manages. */
export const handedOverAddonsOf = ({ addons = [] }: Pick<ClusterSpec, 'addons'>): readonly AddonSpec[] =>
  addons.filter(({ managed }) => managed === false)

/**
 * True if a manifest file belongs to the add-on. It goes by the file's name, because the entry of an add-on
 * that is handed over may no longer say what was installed.
 */
export const isFileOf = (addon: AddonSpec, file: string): boolean =>
  ['', ...PREREQUISITE_SUFFIXES].some((suffix) => file === `${addon.name}${suffix}`) ||
  (knownAddon(addon) !== undefined && file.startsWith(`${addon.name}-`))

const serversWithFilesOf = ({ previous, view, spec }: ResolveInput, addon: AddonSpec): readonly string[] => {
  const isListed = (file: string): boolean => managedAddonsOf(spec).some(({ name }) => name === file)
  return (Object.keys(previous?.roles ?? {}) as HostId[])
    .flatMap((id) => view.hosts[id] ?? [])
    .filter(({ own }) => Object.keys(own.manifests).some((file) => isFileOf(addon, file) && !isListed(file)))
    .map(({ name }) => name)
}

const describeHandOver = ({ name, manifest }: AddonSpec): Finding =>
  finding(
    'note',
    manifest === undefined
      ? createMessage('finding.chart-handed-over', { name, release: k3sAddonName(name) })
      : createMessage('finding.addon-handed-over', { name }),
  )

/**
 * Refuses to remove a handed-over add-on from the spec while a server still has its files, for example
 * because the server was offline. The removal would empty those files, and k3s would then delete the add-on's
 * objects.
 */
const checkRemovedEntry = (input: ResolveInput, addon: AddonSpec): readonly Finding[] => {
  const servers = serversWithFilesOf(input, addon)
  const args = { name: addon.name, hosts: formatNameList(servers) }
  return servers.length === 0 ? [] : [finding('fatal', createMessage('finding.hand-over-unfinished', args))]
}

/** Reports the add-ons that a spec hands over or takes back, and protects a hand-over that hasn't finished. */
export const checkHandOvers = (input: ResolveInput): readonly Finding[] =>
  (input.approved?.addons ?? []).flatMap((before) => {
    const now = input.spec.addons?.find(({ name }) => name === before.name)
    if (before.managed !== false) return now?.managed === false ? [describeHandOver(before)] : []
    if (now === undefined) return checkRemovedEntry(input, before)
    return now.managed === false
      ? []
      : [finding('asks', createMessage('finding.addon-taken-back', { name: now.name }))]
  })
