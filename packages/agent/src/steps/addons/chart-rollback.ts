import { DroverError, type StepParams } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { readWorkingCopyState } from '../../host/read/addons/working-copy.ts'
import { readManifestFiles } from '../../host/read/manifests.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'
import { forgetFailedRevisions, restoreWorkingCopy } from '../kubernetes/charts.ts'
import type { StepModule } from '../shared/step.ts'

const hasBadManifest = async (
  host: HostReader,
  { name, sha256 }: StepParams<'chart.rollback'>,
): Promise<boolean> =>
  (await readWorkingCopyState(host, name)) !== 'in-use' &&
  (await readManifestFiles(host)).some((file) => file.name === name && file.sha256 === sha256)

/** k3s upgrades the release to the restored manifest, which Helm records as a new revision. */
export const chartRollbackStep: StepModule<'chart.rollback'> = {
  check: async (host, { params }) =>
    (await checkClusterClaim(host, params.cluster)) ??
    ((await hasBadManifest(host, params))
      ? { is: 'needed', message: 'the changed manifest is in use' }
      : { is: 'satisfied', message: 'the changed manifest is gone' }),
  apply: async (host, { params }) => {
    await forgetFailedRevisions(host, params.name)
    await restoreWorkingCopy(host, params)
    return null
  },
  verify: async (host, { params }) => {
    if (await hasBadManifest(host, params))
      throw new DroverError('step.tool', `this server has no working copy of add-on ${params.name}`)
    return {}
  },
  undo: 'irreversible',
}
