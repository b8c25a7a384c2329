// A spec file doesn't say which revision it started from, so that is inferred from who has changed the spec how.
import { type ClusterSpec, createMessage, type Finding, formatNameList, isSameJson } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { undoneFieldsOf } from '../../core/diff/undone-fields.ts'
import { finding } from '../../core/planner/finding.ts'
import type { Context } from '../../fleet/context.ts'
import { minorVersionOf } from '../../hosts/releases/patch-releases.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'
import { parsePlanRow, type PlanRow, readPlanIds, readPlanRow } from '../../store/plans.ts'
import { MAX_PLANS_SEARCHED } from './spec-revision.ts'

/**
 * Warns of each edit that a file sets back, and that it may never have had. Those are the edits since this
 * user last applied a file: anyone else's, those of a command or the web page, and Drover's own.
 */
export const findUndoneEdits = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  file: ClusterSpec,
  by: string,
): Promise<readonly Finding[]> => {
  const cluster = state.clusters.get(file.cluster)
  if (cluster === undefined) return []
  const { name, uid, spec: approved } = cluster
  // With automatic patches a file is meant to fall behind, and an older patch release is how to roll one back.
  const isPatched =
    wantsAutoPatch(approved) && minorVersionOf(approved.k3s.version) === minorVersionOf(file.k3s.version)
  const submitted = isPatched ? { ...file, k3s: approved.k3s } : file
  if (isSameJson(approved, submitted)) return []
  const findings: Finding[] = []
  const named = new Set<string>()
  let edit: PlanRow | undefined
  for (const id of await readPlanIds(db, {
    cluster: name,
    uid,
    isApproved: true,
    limit: MAX_PLANS_SEARCHED,
  })) {
    const row = await readPlanRow(db, id)
    if (row === null) break
    if (edit !== undefined) {
      const undone = undoneFieldsOf({ before: parsePlanRow(row).spec, approved, submitted })
      const fields = undone.filter((field) => !named.has(field))
      for (const field of fields) named.add(field)
      const args = { cluster: name, fields: formatNameList(fields), by: edit.created_by, plan: edit.id }
      if (fields.length > 0) findings.push(finding('asks', createMessage('finding.undoes-edit', args)))
    }
    const { written, isEdit } = await readPlanMetadata(db, id)
    if (row.created_by === by && written !== null && !isEdit) break
    edit = row
  }
  return findings
}
