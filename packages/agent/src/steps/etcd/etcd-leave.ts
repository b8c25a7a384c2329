import { canonicalAddress, DroverError, K3S_LAYOUT } from '@drover/protocol'
import { parseIpAddr } from '../../core/linux/ip.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import {
  applyServerUndoState,
  readServerUndoState,
  ServerUndoStateSchema,
  stopAndDisableServer,
} from '../restore/server-state.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

const MOVED_DATA_DIR = absolutePath(K3S_LAYOUT.movedData)

const hasAddress = async (host: HostReader, ip: string): Promise<boolean> => {
  const { stdout } = await host.tools.read('ip', ['-j', '-d', 'addr'])
  const own = stdout === '' ? [] : parseIpAddr(stdout).flatMap(({ addresses }) => addresses)
  return own.some((one) => canonicalAddress(one.ip) === canonicalAddress(ip))
}

const check = async (host: HostReader, { params }: StepContext<'etcd.leave'>): Promise<StepCheckResult> => {
  const mismatch = await checkExpectedClaim(host, params)
  if (mismatch !== null) return mismatch
  if (!(await host.files.has(DATASTORE_PATHS.folder)))
    return (await host.files.has(HOST_PATHS.wasActive))
      ? { is: 'partial', message: 'it was started but not finished' }
      : { is: 'satisfied', message: 'it has no etcd member' }
  return (await hasAddress(host, params.ip))
    ? blocked('etcd.remove', `this host has ${params.ip} again, so its member can stay: apply the spec again`)
    : { is: 'needed', message: `its etcd member is known at ${params.ip}` }
}

/**
 * Drops the local etcd member of a server whose address has changed, so that it can rejoin with the new
 * address.
 */
export const etcdLeaveStep: StepModule<'etcd.leave'> = {
  check,
  note: readServerUndoState,
  apply: async (host, { reportProgress }) => {
    reportProgress('stopping k3s')
    await stopAndDisableServer(host)
    if (await host.files.has(DATASTORE_PATHS.folder)) {
      await host.files.removeTree(MOVED_DATA_DIR)
      await host.files.rename(DATASTORE_PATHS.folder, MOVED_DATA_DIR)
    }
    await host.files.remove(HOST_PATHS.wasActive)
    return null
  },
  verify: async (host, context) => {
    const { is, message } = await check(host, context)
    if (is !== 'satisfied') throw new DroverError('step.tool', message)
    return {}
  },
  undo: async (host, { reportProgress }, notes) => {
    const before = ServerUndoStateSchema.parse(notes)
    if (before.db && !(await host.files.has(DATASTORE_PATHS.folder)))
      await host.files.rename(MOVED_DATA_DIR, DATASTORE_PATHS.folder)
    await applyServerUndoState(host, before, reportProgress)
  },
}
