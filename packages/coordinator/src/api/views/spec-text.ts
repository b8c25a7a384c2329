import { isDeepStrictEqual } from 'node:util'
import { type ClusterSpec, compareK3sVersions, type SpecText } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { HELM_YAML_OPTIONS } from '@drover/protocol/spec'
import { stringify } from 'yaml'
import { readBaseRevision, specRevisionOf } from '../../clusters/plans/spec-revision.ts'
import type { Context } from '../../fleet/context.ts'
import { parsePlanRow, type PlanRow, readPlanRow, readPlanIds } from '../../store/plans.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'

type Deps = Pick<Context, 'db'>

/**
 * How many approved plans are searched for the user's spec text. The newest may have none, because plans for
 * rotations, restores and repairs aren't made from a spec file.
 */
const MAX_PLANS_SEARCHED = 20

const generateSpecText = (spec: ClusterSpec): SpecText => ({
  text: stringify(spec, { aliasDuplicateObjects: false, compat: HELM_YAML_OPTIONS.compat }),
  files: {},
  isOriginal: false,
})

/** Returns a plan's spec as the user wrote it, or else generated from the stored spec. */
export const plannedSpecView = async ({ db }: Deps, row: PlanRow): Promise<SpecText> => {
  const { written } = await readPlanMetadata(db, row.id)
  const text = written === null ? generateSpecText(parsePlanRow(row).spec) : { ...written, isOriginal: true }
  return { ...text, revision: await readBaseRevision({ db }, row) }
}

/**
 * Whether the spec that the user wrote still matches the cluster's spec. With `upgrade.autoPatch`, the
 * written spec matches even if it names an earlier patch release.
 */
const stillDescribes = (written: ClusterSpec, spec: ClusterSpec): boolean => {
  const { version } = spec.k3s
  const isPatched = wantsAutoPatch(spec) && compareK3sVersions(written.k3s.version, version) < 0
  return isDeepStrictEqual(isPatched ? { ...written, k3s: { ...written.k3s, version } } : written, spec)
}

/** Returns a cluster's last approved spec text, or a generated one if Drover has changed the spec since. */
export const approvedSpecView = async ({ db }: Deps, { name, uid, spec }: ClusterRow): Promise<SpecText> => {
  const revision = specRevisionOf({ uid, spec })
  for (const id of await readPlanIds(db, { cluster: name, isApproved: true, limit: MAX_PLANS_SEARCHED })) {
    const { written } = await readPlanMetadata(db, id)
    const row = written === null ? null : await readPlanRow(db, id)
    if (written === null || row === null) continue
    if (stillDescribes(parsePlanRow(row).spec, spec)) return { ...written, isOriginal: true, revision }
    break
  }
  return { ...generateSpecText(spec), revision }
}
