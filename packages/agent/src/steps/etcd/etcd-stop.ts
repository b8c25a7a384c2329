import { compareRaftPositions, DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { readEtcdStopped, readLogPosition } from '../../host/read/etcd-log.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { matchClaimOrEarlier } from '../preconditions/claim.ts'
import {
  applyServerUndoState,
  readServerUndoState,
  ServerUndoStateSchema,
  stopAndDisableServer,
} from '../restore/server-state.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'etcd.stop'>

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const claim = await matchClaimOrEarlier(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (claim.incarnation === params.incarnation)
    return { is: 'satisfied', message: 'this host has already moved' }
  return (await readEtcdStopped(host)) === params.incarnation
    ? { is: 'satisfied', message: 'k3s is stopped' }
    : { is: 'needed', message: "its etcd log hasn't been checked" }
}

/** The first server must still have the etcd log that the plan saw, and no other server may have a newer log. */
const checkLog = async (host: HostReader, { params, order }: Context): Promise<void> => {
  const own = await readLogPosition(host, DATASTORE_PATHS.wal)
  const direction = params.seed === order.audience ? -1 : 1
  if (own === null || direction * compareRaftPositions(own, params.log) > 0)
    throw new DroverError('etcd.log-changed', "this server's etcd log has changed since the move was planned")
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  context.reportProgress('stopping k3s')
  await stopAndDisableServer(host)
  await checkLog(host, context)
  await host.files.write(HOST_PATHS.etcdStopped, `${String(context.params.incarnation)}\n`, 0o644)
  return null
}

/** Stops a server so that its cluster can be moved, without losing a write that only this server has. */
export const etcdStopStep: StepModule<'etcd.stop'> = {
  check,
  note: readServerUndoState,
  apply,
  verify: async (host, context) => {
    const { is, message } = await check(host, context)
    if (is !== 'satisfied') throw new DroverError('step.tool', message)
    return {}
  },
  undo: async (host, { reportProgress }, notes) => {
    await host.files.remove(HOST_PATHS.etcdStopped)
    await applyServerUndoState(host, ServerUndoStateSchema.parse(notes), reportProgress)
  },
}
