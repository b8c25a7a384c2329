import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

const EXAMPLES = { dump: 'pg_dumpall -U postgres', restore: 'psql -U postgres' } as const

/** The mode `dump` needs both of its commands, and the other modes would ignore them. */
export const checkVolumeBackups = ({ volumeBackups = false }: ClusterSpec): readonly SpecIssue[] =>
  (volumeBackups === false ? [] : (volumeBackups.claims ?? [])).flatMap((rule, at): SpecIssue[] => {
    const path = ['volumeBackups', 'claims', at]
    if (rule.mode !== 'dump')
      return (['dump', 'restore', 'container'] as const)
        .filter((field) => rule[field] !== undefined)
        .map((field) => ({ path: [...path, field], reason: 'is only for mode: dump' }))
    return (['dump', 'restore'] as const)
      .filter((field) => rule[field] === undefined)
      .map((field) => ({
        path,
        reason: `needs a command for the mode dump, such as ${field}: ${EXAMPLES[field]}`,
      }))
  })
