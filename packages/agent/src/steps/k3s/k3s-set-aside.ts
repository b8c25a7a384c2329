import { DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER, rollbackCopyPath } from '../../host/read/datastore.ts'
import { matchClaim, matchClaimOrEarlier } from '../preconditions/claim.ts'
import { restoreRollbackCopy, stashBootstrapFiles } from '../restore/bootstrap-files.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import {
  applyServerUndoState,
  readServerUndoState,
  ServerUndoStateSchema,
  stopAndDisableServer,
  writeClaim,
} from '../restore/server-state.ts'
import { stopContainers } from '../restore/stop-containers.ts'

type Context = StepContext<'k3s.set-aside'>

const rollbackDirOf = ({ params }: Context): AbsolutePath => rollbackCopyPath(params.incarnation)

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { params, order } = context
  const claim = await matchClaimOrEarlier(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (params.seed === order.audience)
    return blocked('k3s.seed', 'this host is the first server: it starts from the snapshot')
  if (claim.incarnation === params.incarnation)
    return {
      is: 'satisfied',
      message: `this host has generation ${String(claim.incarnation)} of the cluster data`,
    }
  return (await host.files.has(rollbackDirOf(context)))
    ? { is: 'partial', message: 'it was started but not finished' }
    : { is: 'needed', message: `this host has generation ${String(claim.incarnation)} of the cluster data` }
}

/**
 * Moves the datastore to the rollback directory. If an earlier move already filled that directory, uses
 * `db.aside-<order id>` instead.
 */
const moveData = async (host: HostWriter, context: Context): Promise<void> => {
  if (!(await host.files.has(DATASTORE_PATHS.folder))) return
  const isTaken = await host.files.has(rollbackDirOf(context))
  await host.files.rename(
    DATASTORE_PATHS.folder,
    isTaken ? joinPath(K3S_SERVER_FOLDER, `db.aside-${context.order.id}`) : rollbackDirOf(context),
  )
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { cluster, incarnation, seed } = context.params
  context.reportProgress('stopping k3s')
  await stopAndDisableServer(host)
  if (context.params.stopsPods === true) await stopContainers(host, context)
  await moveData(host, context)
  await stashBootstrapFiles(host, rollbackDirOf(context))
  // Remove the record that k3s has run here, so that this server joins the restored cluster as a new member.
  await host.files.remove(HOST_PATHS.wasActive)
  await writeClaim(host, { cluster, incarnation, seed })
  return null
}

const verify: StepModule<'k3s.set-aside'>['verify'] = async (host, context) => {
  if (typeof (await matchClaim(host, context.params)) === 'string')
    throw new DroverError('order.claim', "this host hasn't recorded that it belongs to the restored cluster")
  return { aside: (await host.files.has(rollbackDirOf(context))) ? rollbackDirOf(context) : null }
}

const rollBackData = async (host: HostWriter, context: Context): Promise<void> => {
  if (!(await host.files.has(rollbackDirOf(context))) || (await host.files.has(DATASTORE_PATHS.folder)))
    return
  await stopAndDisableServer(host)
  await restoreRollbackCopy(host, rollbackDirOf(context))
}

/**
 * During a restore, stops a server other than the first and moves its old data away. Undo can safely restart
 * it on that data, because the restored server isn't started until every reachable server has finished this
 * step.
 */
export const k3sSetAsideStep: StepModule<'k3s.set-aside'> = {
  check,
  note: readServerUndoState,
  apply,
  verify,
  undo: async (host, context, notes) => {
    await rollBackData(host, context)
    await applyServerUndoState(host, ServerUndoStateSchema.parse(notes), context.reportProgress)
  },
}
