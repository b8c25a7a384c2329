import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

const EXAMPLES = { dump: 'pg_dumpall -U postgres', restore: 'psql -U postgres' } as const

const MODE_OF_FIELD = [
  ['dump', 'dump'],
  ['restore', 'dump'],
  ['container', 'dump'],
  ['maxStopMinutes', 'stop'],
  ['maxPauseSeconds', 'pause'],
] as const

/** The mode `dump` needs both of its commands, and a mode would ignore the fields of another. */
export const checkVolumeBackups = ({ volumeBackups }: ClusterSpec): readonly SpecIssue[] =>
  (volumeBackups === false ? [] : (volumeBackups.claims ?? [])).flatMap((rule, at): SpecIssue[] => {
    const path = ['volumeBackups', 'claims', at]
    const ignored = MODE_OF_FIELD.filter(([field, mode]) => rule[field] !== undefined && rule.mode !== mode)
    const missing = (['dump', 'restore'] as const).filter(
      (field) => rule.mode === 'dump' && rule[field] === undefined,
    )
    return [
      ...ignored.map(([field, mode]) => ({ path: [...path, field], reason: `is only for mode: ${mode}` })),
      ...(rule.mode === 'dump' && rule.excludeFolders !== undefined
        ? [{ path: [...path, 'excludeFolders'], reason: "isn't for mode: dump, which has no folders" }]
        : []),
      ...missing.map((field) => ({
        path,
        reason: `needs a command for the mode dump, such as ${field}: ${EXAMPLES[field]}`,
      })),
    ]
  })

const EMPTY_SELECTOR = {
  include: 'spec.empty-selector.include',
  exclude: 'spec.empty-selector.exclude',
  claims: 'spec.empty-selector.claims',
} as const

/**
 * Warns about an empty selector, which matches every claim. A selector can become empty by accident, because
 * a key without a value, such as `- namespace:`, is dropped.
 */
export const volumeBackupWarningsOf = ({ volumeBackups }: ClusterSpec): readonly Message[] =>
  (['include', 'exclude', 'claims'] as const).flatMap((list) => {
    const selectors = volumeBackups === false ? [] : (volumeBackups[list] ?? [])
    const at = selectors.findIndex(
      ({ namespace, name, labels = {} }) =>
        (namespace ?? name) === undefined && Object.keys(labels).length === 0,
    )
    return at === -1 ? [] : [createMessage(EMPTY_SELECTOR[list], { entry: at + 1 })]
  })
