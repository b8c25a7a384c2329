import { type ClusterSpec, compareK3sVersions, type PlanResponse, type SpecText } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { HELM_YAML_OPTIONS, shortenSpec } from '@drover/protocol/spec'
import { stringify } from 'yaml'
import type { SpecParsingDeps } from '../../clusters/plans/read-spec.ts'
import { readBaseRevision, specRevisionOf } from '../../clusters/plans/spec-revision.ts'
import { updateSpecText } from '../../clusters/plans/update-spec-text.ts'
import { parsePlanRow, type PlanRow, readPlan } from '../../store/plans.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readApprovedText, readPlanMetadata, type SubmittedSpec } from '../../store/plan-notes.ts'

const specTextOf = (written: SubmittedSpec | null, spec: ClusterSpec): SpecText => {
  if (written !== null) return { ...written, isOriginal: true }
  const text = stringify(shortenSpec(spec), {
    aliasDuplicateObjects: false,
    compat: HELM_YAML_OPTIONS.compat,
  })
  return { text, files: {}, isOriginal: false }
}

/** Returns a plan's spec as the user wrote it, or else generated from the stored spec. */
export const plannedSpecView = async (
  { db }: Pick<SpecParsingDeps, 'db'>,
  row: PlanRow,
): Promise<SpecText> => {
  const { written } = await readPlanMetadata(db, row.id)
  return { ...specTextOf(written, parsePlanRow(row).spec), revision: await readBaseRevision({ db }, row) }
}

/** With `upgrade.autoPatch`, a text that names an earlier patch release needs no change. */
const withPatchOf = (spec: ClusterSpec, written: ClusterSpec): ClusterSpec => {
  const { version } = spec.k3s
  const isPatched = wantsAutoPatch(spec) && compareK3sVersions(written.k3s.version, version) < 0
  return isPatched ? { ...written, k3s: { ...written.k3s, version } } : written
}

/** Returns a cluster's last approved spec text, with the changes that Drover has made since. */
export const approvedSpecView = async (context: SpecParsingDeps, cluster: ClusterRow): Promise<SpecText> => {
  const { db } = context
  const { uid, spec } = cluster
  const last = await readApprovedText(db, cluster)
  const written =
    last &&
    (await updateSpecText(context, last.written, {
      before: withPatchOf(spec, (await readPlan(db, last.id)).spec),
      after: spec,
    }))
  return { ...specTextOf(written, spec), revision: specRevisionOf({ uid, spec }, last) }
}

/** Marks a plan that has nothing to do, but whose text differs from the cluster's. */
export const withTextChange = async (context: SpecParsingDeps, plan: PlanResponse): Promise<PlanResponse> => {
  const cluster = context.state.clusters.get(plan.cluster)
  if (cluster === undefined || !plan.quiet || plan.approvedAt !== null) return plan
  const { written } = await readPlanMetadata(context.db, plan.id)
  if (written === null || written.text === (await approvedSpecView(context, cluster)).text) return plan
  return { ...plan, changesText: true }
}
