import { k3sUnitFileOf, k3sUnitOf, type Role } from '@drover/protocol'
import { isRunningK3sUpToDate } from '../../core/k3s/install/markers.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import { requiredK3sPorts } from '../../core/k3s/required-ports.ts'
import type { HostReader } from '../../host/host.ts'
import { isK3sUp } from '../../host/read/services.ts'
import {
  hasServerToJoin,
  k3sPrograms,
  readDropInKeys,
  readK3sStartRecord,
  unitFileOf,
} from '../../host/read/k3s-markers.ts'
import { findPortOwner, readOpenPorts } from '../../host/read/network.ts'
import { isUnitRunning, type UnitState } from '../../host/units.ts'
import { readStateToStart } from '../k3s/start-k3s.ts'
import { isTokenListUnsaved } from '../k3s/token-list.ts'
import { matchClaim } from '../preconditions/claim.ts'
import { checkFirstServerStart, checkUnplannedEtcdMigration } from '../preconditions/datastore.ts'
import { checkEtcdSpaceForRestart, checkQuorumForRestart } from '../preconditions/etcd.ts'
import { needsCertificateRenewal } from '../rotation/renew-certificates.ts'
import { blocked, type BlockedCheck, type StepCheckResult, type StepContext } from '../shared/step.ts'

type Context = StepContext<'k3s.start'>

/** If starting k3s would initialize a new cluster on this host, checks that this is allowed. */
const checkMayInitialize = async (
  host: HostReader,
  { order, params }: Context,
  seed: string,
): Promise<BlockedCheck | null> => {
  if (params.initialises && seed !== order.audience) return blocked('k3s.seed', `the first server is ${seed}`)
  const joins = await hasServerToJoin(host)
  if (params.role === 'server' && !params.initialises && !joins)
    return blocked('k3s.seed', 'its settings name no server to join through, so it would create a cluster')
  return params.initialises ? checkFirstServerStart(host, joins) : null
}

const checkClaim = async (host: HostReader, context: Context): Promise<BlockedCheck | null> => {
  const claim = await matchClaim(host, context.params)
  return typeof claim === 'string'
    ? blocked('order.claim', claim)
    : checkMayInitialize(host, context, claim.seed)
}

const checkInstallation = async (host: HostReader, { params }: Context): Promise<BlockedCheck | null> => {
  const unit = await host.files.text(unitFileOf(params.role))
  if (unit === null) return blocked('k3s.start', `${k3sUnitFileOf(params.role)} is missing`)
  if (!hasDroverHeader(unit))
    return blocked('k3s.foreign', `${k3sUnitFileOf(params.role)} wasn't written by Drover`)
  if (!(await host.files.has(k3sPrograms(host).binary)))
    return blocked('k3s.start', `${k3sPrograms(host).binary} is missing`)
  const backupBlocker = await checkUnplannedEtcdMigration(host, await readDropInKeys(host))
  return backupBlocker === null ? null : blocked('k3s.uncopied', backupBlocker)
}

const portsInUse = async (host: HostReader, { params }: Context): Promise<readonly number[]> => {
  const open = await readOpenPorts(host)
  const keys = await readDropInKeys(host)
  return requiredK3sPorts(params.role, keys).filter((port) => open.has(port))
}

const restartReason = async (host: HostReader, { params }: Context): Promise<string> =>
  (await needsCertificateRenewal(host, params.certificates))
    ? 'it is still running with its old certificates'
    : 'it is still running with its old settings'

/** True if k3s is up and will start again after a reboot. */
const isUpAndEnabled = async (host: HostReader, role: Role, unit: UnitState): Promise<boolean> =>
  unit.enabled && (await isK3sUp(host, role, unit)) && !(await isTokenListUnsaved(host))

/** A staged binary hides from the coordinator whether the settings have changed too. */
const checkOnlyRestarts = ({ params }: Context): BlockedCheck | null =>
  params.keepsBinary === true
    ? blocked(
        'k3s.start',
        `a restart would also apply another change: review it with drover apply ${params.cluster}`,
      )
    : null

const checkRestart = async (host: HostReader, context: Context): Promise<StepCheckResult> =>
  checkOnlyRestarts(context) ??
  (await checkEtcdSpaceForRestart(host)) ??
  (await checkQuorumForRestart(host)) ?? { is: 'needed', message: await restartReason(host, context) }

const portInUse = async (host: HostReader, port: string): Promise<BlockedCheck> => {
  const owner = await findPortOwner(host, port)
  return blocked('k3s.port', `tcp/${port} is in use${owner === null ? '' : ` (${owner})`}`)
}

/** Decides whether k3s needs a start or restart, and whether that is safe. */
export const checkK3sStart = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const blocker = (await checkClaim(host, context)) ?? (await checkInstallation(host, context))
  if (blocker !== null) return blocker
  const { role } = context.params
  const unit = await host.units.state(k3sUnitOf(role))
  const current = isRunningK3sUpToDate(
    await readK3sStartRecord(host),
    await readStateToStart(host, context.params),
    context.params,
  )
  if (isUnitRunning(unit) && current)
    return (await isUpAndEnabled(host, role, unit))
      ? { is: 'satisfied', message: 'it is running with these settings' }
      : { is: 'partial', message: `it is ${unit.active}` }
  if (isUnitRunning(unit)) return checkRestart(host, context)
  // Skip the port check while k3s is stopping, as after an interrupted restart: k3s itself still holds the
  // ports.
  if (unit.active === 'deactivating') return { is: 'needed', message: 'it is stopping' }
  const [port] = await portsInUse(host, context)
  return port === undefined
    ? { is: 'needed', message: `it is ${unit.active}` }
    : portInUse(host, String(port))
}
