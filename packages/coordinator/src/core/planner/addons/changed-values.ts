import { createMessage, type Finding, type MessageCode } from '@drover/protocol'
import { managedAddonsOf } from '@drover/protocol/spec'
import { parse, parseAllDocuments } from 'yaml'
import { finding } from '../finding.ts'
import { desiredManifests } from './index.ts'
import { resolvedChartOf } from './resolve-charts.ts'
import { formatFirst } from '../cluster-state/names.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'

type Leaf = readonly [path: string, value: unknown]

const MAX_PATHS = 20

/** Lists the values in an object by their paths. A list counts as one value. */
const leavesOf = (value: unknown, path: string): readonly Leaf[] => {
  // Helm reads its values as YAML 1.1, in which a plain `no` is false.
  if (path.endsWith('.valuesContent') && typeof value === 'string')
    return leavesOf(parse(value, { version: '1.1', logLevel: 'error' }), '')
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[path, value]]
  return Object.entries(value).flatMap(([key, inner]) =>
    leavesOf(inner, path === '' ? key : `${path}.${key}`),
  )
}

const valuesOf = (config: ApprovedConfig, addon: string): ReadonlyMap<string, unknown> =>
  new Map(
    desiredManifests(config)
      .filter((file) => file.addon === addon)
      .flatMap(({ text }) => parseAllDocuments(text).map((document) => document.toJS() as unknown))
      .flatMap((object) => {
        const { kind = '', metadata: _metadata, ...fields } = (object ?? {}) as Record<string, unknown>
        return leavesOf(fields, String(kind))
      }),
  )

const findingsOf = (
  name: string,
  [before, after]: readonly [ApprovedConfig, ApprovedConfig],
): readonly Finding[] => {
  const old = valuesOf(before, name)
  const next = valuesOf(after, name)
  const changed = [...new Set([...old.keys(), ...next.keys()])].filter(
    (path) => JSON.stringify(old.get(path)) !== JSON.stringify(next.get(path)),
  )
  const retyped = changed.filter(
    (path) => old.has(path) && next.has(path) && typeof old.get(path) !== typeof next.get(path),
  )
  const others = changed.filter((path) => !retyped.includes(path))
  const describe = (level: Finding['level'], code: MessageCode, paths: readonly string[]) =>
    paths.length === 0
      ? []
      : [finding(level, createMessage(code, { name, paths: formatFirst(paths, MAX_PATHS) }))]
  return [
    ...describe('asks', 'finding.addon-retyped', retyped),
    ...describe('note', 'finding.addon-values', others),
  ]
}

/**
 * Names the values of add-ons that change only because this release renders them differently. The diff of the
 * spec doesn't show those.
 */
export const findRenderingChanges = (
  plan: ApprovedConfig,
  approved: ApprovedConfig | undefined,
): readonly Finding[] =>
  managedAddonsOf(approved?.spec ?? {}).flatMap((addon) => {
    const { name } = addon
    const next = plan.resolved.charts?.[addon.name]
    if (approved === undefined || addon.manifest !== undefined || next === undefined) return []
    const { revision, isLegacy } = resolvedChartOf(approved.resolved, addon)
    if (revision === next.revision && isLegacy === next.isLegacy) return []
    const charts = { ...plan.resolved.charts, [name]: { ...next, revision, ...(isLegacy && { isLegacy }) } }
    return findingsOf(name, [{ spec: plan.spec, resolved: { ...plan.resolved, charts } }, plan])
  })
