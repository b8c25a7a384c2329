import type { AddonSpec, ClusterSpec, Diff } from '@drover/protocol'
import type { FileSpec } from '@drover/protocol/files'
import type { ApprovedConfig } from '../planner/desired-state/addon-file.ts'
import { diffLines, limitDiffs, type Line } from './diff-lines.ts'
import { dataLines, fileLines, manifestLines } from './yaml-lines.ts'
import { managedAddonsOf, shortenSection } from '@drover/protocol/spec'

type Sections = Partial<Record<keyof ClusterSpec, unknown>>

/**
 * Leaves out the manifests and the files' contents, which get diffs of their own, and the count of named
 * servers, which users don't write. Adds the channel that chose the version.
 */
const comparedFieldsOf = ({ spec, resolved: { versionWord } }: ApprovedConfig): Sections => ({
  ...spec,
  k3s: {
    ...spec.k3s,
    version: versionWord === undefined ? spec.k3s.version : `${spec.k3s.version} (${versionWord})`,
  },
  servers: { ...spec.servers, count: spec.servers.names === undefined ? spec.servers.count : undefined },
  files: spec.files?.map((file) => ({ ...file, content: undefined })),
  addons: spec.addons?.map((addon) => ({ ...addon, manifest: undefined })),
})

/** A section that both specs have keeps its defaults, so that a changed field shows both of its values. */
const specLines = (config: ApprovedConfig, { spec: other }: ApprovedConfig): readonly Line[] => {
  const sections = Object.entries(comparedFieldsOf(config)) as [keyof ClusterSpec, unknown][]
  return dataLines(
    Object.fromEntries(
      sections.map(([name, value]) => [
        name,
        typeof other[name] === 'object' ? value : shortenSection(name, value),
      ]),
    ),
  )
}

type TextsToCompare = { readonly before: string; readonly after: string }

/** If a text has too many lines to compare, the diff has only a line count. */
const diffTexts = (
  name: string,
  { before, after }: TextsToCompare,
  linesOf: typeof fileLines,
): Diff | null => {
  if (before === after) return null
  const old = linesOf(before)
  const next = linesOf(after)
  return old === null || next === null
    ? { name, lines: [], omitted: after.split('\n').length }
    : diffLines(name, old, next)
}

const diffManifest = ({ name, manifest = '' }: AddonSpec, { spec }: ApprovedConfig): Diff | null => {
  const before = spec.addons?.find((addon) => addon.name === name)?.manifest ?? ''
  return diffTexts(`manifest of add-on ${name}`, { before, after: manifest }, manifestLines)
}

const diffFile = ({ path, hosts, content }: FileSpec, { spec }: ApprovedConfig): Diff | null => {
  const samePath = (spec.files ?? []).filter((file) => file.path === path)
  const before = (samePath.find((file) => String(file.hosts) === String(hosts)) ?? samePath[0])?.content ?? ''
  return diffTexts(`file ${path}`, { before, after: content }, fileLines)
}

/**
 * Compares a spec with the approved one. Both are parsed and have their defaults, so comments, key order and
 * formatting make no difference.
 */
export const diffSpec = (approved: ApprovedConfig, planned: ApprovedConfig): Diff[] =>
  limitDiffs(
    [
      diffLines('spec', specLines(approved, planned), specLines(planned, approved)),
      ...managedAddonsOf(planned.spec).map((addon) => diffManifest(addon, approved)),
      ...(planned.spec.files ?? []).map((file) => diffFile(file, approved)),
    ].filter((diff) => diff !== null),
  )
