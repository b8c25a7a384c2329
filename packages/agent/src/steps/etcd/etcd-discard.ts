import { DroverError, k3sUnitOf } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import { DATASTORE_PATHS, readDatastoreKind } from '../../host/read/datastore.ts'
import { isUnitStopped } from '../../host/units.ts'
import { killK3s } from '../k3s/start-k3s.ts'
import { checkQuorumForRestart } from '../preconditions/etcd.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

const UNIT = k3sUnitOf('server')

const check = async (host: HostReader, { params }: StepContext<'etcd.discard'>): Promise<StepCheckResult> => {
  const mismatch = await checkExpectedClaim(host, params)
  if (mismatch !== null) return mismatch
  if ((await readDatastoreKind(host, params.incarnation)) !== null)
    return blocked('etcd.remove', `this host has its data again: run drover apply ${params.cluster}`)
  const unit = await host.units.state(UNIT)
  if (isUnitStopped(unit) && !unit.enabled && !(await host.files.has(DATASTORE_PATHS.etcd)))
    return { is: 'satisfied', message: 'k3s is stopped and has no etcd data' }
  return (await checkQuorumForRestart(host)) ?? { is: 'needed', message: 'its etcd data is gone' }
}

/**
 * Stops and disables a server that has lost its etcd data. Otherwise k3s could rejoin after its old member is
 * removed but before its Node is deleted. Deleting the Node would then remove the new member too.
 */
export const etcdDiscardStep: StepModule<'etcd.discard'> = {
  check,
  apply: async (host, { order, reportProgress }) => {
    reportProgress('stopping k3s')
    const unit = await host.units.state(UNIT)
    if (unit.enabled) await host.units.disable(UNIT)
    if (!isUnitStopped(unit)) await killK3s(host, UNIT)
    if (await host.files.has(DATASTORE_PATHS.etcd))
      await host.files.rename(
        DATASTORE_PATHS.etcd,
        joinPath(DATASTORE_PATHS.folder, `etcd.aside-${order.id}`),
      )
    return null
  },
  verify: async (host, context) => {
    const { is, message } = await check(host, context)
    if (is !== 'satisfied') throw new DroverError('step.tool', message)
    return {}
  },
  undo: 'irreversible',
}
