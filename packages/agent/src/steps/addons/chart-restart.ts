import { DroverError, type StepParams } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { helmJobPath, readHelmJob } from '../../host/read/addons/helm.ts'
import { helmChartNameOf } from '../../host/read/addons/removal.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'
import { forgetFailedRevisions } from '../kubernetes/charts.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import type { StepModule } from '../shared/step.ts'

const hasFailedJob = async (host: HostReader, { name, job }: StepParams<'chart.restart'>): Promise<boolean> =>
  (await readHelmJob(createClusterApi(host), helmChartNameOf(name)))?.metadata.uid === job

/** k3s creates a chart's Helm job again as soon as it is deleted. */
export const chartRestartStep: StepModule<'chart.restart'> = {
  check: async (host, { params }) =>
    (await checkClusterClaim(host, params.cluster)) ??
    ((await hasFailedJob(host, params))
      ? { is: 'needed', message: 'the failed job is still there' }
      : { is: 'satisfied', message: 'the failed job is gone' }),
  apply: async (host, { params: { name } }) => {
    // Forget the failed revisions before deleting the job, because k3s tells the new job which revision to
    // expect.
    await forgetFailedRevisions(host, name)
    await changeObject(host, {
      method: 'DELETE',
      path: `${helmJobPath(helmChartNameOf(name))}?propagationPolicy=Background`,
    })
    return null
  },
  verify: async (host, { params }) => {
    if (await hasFailedJob(host, params))
      throw new DroverError('step.tool', `the failed Helm job of add-on ${params.name} is still there`)
    return {}
  },
  undo: 'irreversible',
}
