import {
  type AddonSpec,
  cachedChartHash,
  type ClusterSpec,
  createMessage,
  type Finding,
  formatNameList,
  type HostId,
  k3sAddonName,
} from '@drover/protocol'
import { managedAddonsOf } from '@drover/protocol/spec'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { finding } from '../finding.ts'
import { DEPENDENT_FILE_OWNERS } from './chart.ts'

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
  Object.entries(DEPENDENT_FILE_OWNERS).some(
    ([suffix, owner]) => owner === addon.name && file === `${owner}-${suffix}`,
  )

const serversWithFilesOf = ({ previous, view, spec }: ResolveInput, addon: AddonSpec): readonly string[] => {
  const isListed = (file: string): boolean => managedAddonsOf(spec).some(({ name }) => name === file)
  return (Object.keys(previous?.roles ?? {}) as HostId[])
    .flatMap((id) => view.hosts[id] ?? [])
    .filter(({ own }) => Object.keys(own.manifests).some((file) => isFileOf(addon, file) && !isListed(file)))
    .map(({ name }) => name)
}

const describeHandOver = (addon: AddonSpec): readonly Finding[] => {
  const { name, manifest } = addon
  if (manifest !== undefined) return [finding('note', createMessage('finding.addon-handed-over', { name }))]
  const args = { name, release: k3sAddonName(name) }
  const note = finding('note', createMessage('finding.chart-handed-over', args))
  if (cachedChartHash(addon) === undefined) return [note]
  return [note, finding('asks', createMessage('finding.cached-chart-handed-over', args))]
}

/** `behind` names the servers or clusters that the add-on's hand-over hasn't reached. */
export const refuseEntryRemoval = (name: string, behind: readonly string[]): Finding =>
  finding('fatal', createMessage('finding.hand-over-unfinished', { name, hosts: formatNameList(behind) }))

type AddonChange = {
  readonly current: readonly Pick<AddonSpec, 'name' | 'managed'>[]
  /** The names of the add-ons whose hand-over is approved, but may not have reached the cluster. */
  readonly pending: readonly string[]
  readonly next: readonly Pick<AddonSpec, 'name'>[]
}

/** Returns the names of the add-ons that a cluster's next spec would delete before their hand-over arrives. */
export const findSkippedHandOvers = ({ current, pending, next }: AddonChange): readonly string[] =>
  current
    .filter(({ name, managed }) => managed !== false && pending.includes(name))
    .map(({ name }) => name)
    .filter((name) => !next.some((addon) => addon.name === name))

/**
 * Refuses to remove a handed-over add-on from the spec while a server still has its files, for example
 * because the server was offline. The removal would empty those files, and k3s would then delete the add-on's
 * objects.
 */
const checkRemovedEntry = (input: ResolveInput, addon: AddonSpec): readonly Finding[] => {
  const servers = serversWithFilesOf(input, addon)
  return servers.length === 0 ? [] : [refuseEntryRemoval(addon.name, servers)]
}

/** Reports the add-ons that a spec hands over or takes back, and protects a hand-over that hasn't finished. */
export const checkHandOvers = (input: ResolveInput): readonly Finding[] =>
  (input.approved?.addons ?? []).flatMap((before) => {
    const now = input.spec.addons?.find(({ name }) => name === before.name)
    if (before.managed !== false) return now?.managed === false ? describeHandOver(before) : []
    if (now === undefined) return checkRemovedEntry(input, before)
    return now.managed === false
      ? []
      : [finding('asks', createMessage('finding.addon-taken-back', { name: now.name }))]
  })
