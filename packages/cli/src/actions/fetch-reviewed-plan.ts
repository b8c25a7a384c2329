import { isDeepStrictEqual } from 'node:util'
import type { PlanResponse } from '@drover/protocol'
import { CliError, nullIfNotFound } from '../cli-error.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import type { Io } from '../io.ts'

/** The `--file` flag of `drover approve`. */
export const PLAN_SOURCE_OPTION = [
  '-f, --file <file>',
  'refuse the plan unless it was made from exactly this spec file and its manifests',
] as const

const checkPlanSource = async (io: Io, id: string, file: string): Promise<void> => {
  const { text, folder } = await readSpec(io, file)
  const planned = await io.client().call('forecast.spec', { params: { id } })
  const isSame =
    planned.text === text && isDeepStrictEqual({ ...planned.files }, { ...readManifestFiles(text, folder) })
  if (!planned.isOriginal || !isSame)
    throw new CliError(
      3,
      `plan ${id} was made from another spec or other manifests than ${file}; nothing was changed`,
      {
        remedy: `Plan again, and review the new plan: drover plan -f ${file}`,
      },
    )
}

/** Fetches a plan to approve. With `file`, throws unless the plan was made from that spec. */
export const fetchReviewedPlan = async (
  io: Io,
  id: string,
  file: string | undefined,
): Promise<PlanResponse> => {
  const plan = await io.client().call('forecast.read', { params: { id } }).catch(nullIfNotFound)
  if (plan === null)
    throw new CliError(1, `there is no plan ${id} that your token can see (resource.unknown)`, {
      remedy: `Plans that nobody approves are deleted after 30 days. Plan again: drover plan -f ${file ?? 'FILE'}`,
      code: 'resource.unknown',
    })
  if (file !== undefined) await checkPlanSource(io, id, file)
  return plan
}
