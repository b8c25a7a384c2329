import { k3sUnitOf } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS, readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { isUnitStopped } from '../../host/units.ts'
import { holdWorkBeforeFirstStart } from '../restore/hold-work.ts'
import { checkK3sStart } from '../start/check.ts'
import { syncMemoryProtection } from '../start/memory-protection.ts'
import { syncShutdownDelay } from '../start/shutdown-delay.ts'
import { updateNodeAddress } from '../start/node-address.ts'
import { createRemovalWatch, prepareRejoinIfRemoved, recoverFromRemoval } from '../start/rejoin.ts'
import { noteK3sStart, undoK3sStart } from '../start/undo.ts'
import { POLLS_AFTER_RESTART, waitUntilK3sStable } from './wait-until-stable.ts'
import { waitUntilK3sUp } from './wait-until-up.ts'
import { cleanUpOldFlannelBackend, mayChangeFlannelBackend } from '../start/flannel-cleanup.ts'
import {
  canResetFirstStart,
  resetFirstStart,
  wasFirstStartReset,
  wasFirstStartResetInterrupted,
} from '../start/first-start-recovery.ts'
import { isCredFilesRejectedError, pinTokens, removeRejectedCredFiles, saveTokenList } from './token-list.ts'
import { needsCertificateRenewal, renewCertificates } from '../rotation/renew-certificates.ts'
import { type K3sStartOptions, logCursorOfOrder, startK3sIfNeeded } from './start-k3s.ts'
import type { StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'k3s.start'>

const ReceiptSchema = z.strictObject({ seconds: z.int(), cured: z.boolean() })

const startOf = ({ order, params }: Context): K3sStartOptions => ({
  role: params.role,
  order: order.id,
  shared: params.shared,
  certificates: params.certificates,
  keepsBinary: params.keepsBinary,
})

const awaitStart = async (host: HostReader, context: Context): Promise<void> => {
  const { role } = context.params
  await waitUntilK3sUp(host, context, {
    role,
    cursor: await logCursorOfOrder(host, role, context.order.id),
    restarts: (await host.units.state(k3sUnitOf(role))).restarts,
    check: createRemovalWatch(host, context),
  })
}

/** Fixes the cause of a failed start and starts k3s again. Rethrows the error if there is no known fix. */
const recoverAndRestart = async (host: HostWriter, context: Context, error: unknown): Promise<void> => {
  if (await canResetFirstStart(host, context, error)) await resetFirstStart(host, context)
  else if (isCredFilesRejectedError(error)) {
    await host.units.stop(k3sUnitOf(context.params.role))
    await removeRejectedCredFiles(host, error)
  } else if (!(await recoverFromRemoval(host, context, error))) throw error
  await startK3sIfNeeded(host, startOf(context))
}

/** The network policy controller starts some seconds after the kubelet, and may have read the old address. */
const POLLS_AFTER_MOVE = 15

const finishMove = async (host: HostWriter, context: Context): Promise<void> => {
  const { role, datastore } = context.params
  if (role === 'server' && (await updateNodeAddress(host)))
    await waitUntilK3sStable(host, context, { role, datastore, polls: POLLS_AFTER_MOVE })
}

const apply = async (host: HostWriter, context: Context): Promise<{ seconds: number; cured: boolean }> => {
  const { role, ca, certificates } = context.params
  if (ca !== undefined) await pinTokens(host, role, ca)
  if (await wasFirstStartResetInterrupted(host, context)) await resetFirstStart(host, context)
  const unit = await host.units.state(k3sUnitOf(role))
  if (isUnitStopped(unit)) await holdWorkBeforeFirstStart(host)
  if (!unit.enabled) await host.units.enable(k3sUnitOf(role))
  const isOtherFlannel = await mayChangeFlannelBackend(host, context.params)
  if (await needsCertificateRenewal(host, certificates))
    await renewCertificates(host, role, context.reportProgress)
  await prepareRejoinIfRemoved(host, context)
  await syncShutdownDelay(host)
  await syncMemoryProtection(host)
  const isFirst = !(await host.files.has(HOST_PATHS.wasActive))
  await startK3sIfNeeded(host, startOf(context))
  try {
    await awaitStart(host, context)
  } catch (error) {
    await recoverAndRestart(host, context, error)
    await awaitStart(host, context)
  }
  // A k3s agent's unit may create this only minutes after it is up, and a reboot may come first.
  if (!(await host.files.has(HOST_PATHS.wasActive))) await host.files.write(HOST_PATHS.wasActive, '', 0o644)
  await finishMove(host, context)
  await saveTokenList(host, isFirst)
  await cleanUpOldFlannelBackend(host, isOtherFlannel)
  return { seconds: Math.round(context.elapsed() / 1000), cured: await wasFirstStartReset(host, context) }
}

/**
 * Returns how many polls must find k3s stable. None are needed if this step didn't start k3s, and one
 * response from the kubelet is enough after a first start.
 */
const pollsToWatch = async (host: HostReader, { order }: Context): Promise<number> => {
  const started = await readK3sStartRecord(host)
  if (started?.order !== order.id) return 0
  return started.before === '' ? 1 : POLLS_AFTER_RESTART
}

const verify: StepModule<'k3s.start'>['verify'] = async (host, context, receipt) => {
  const { role, datastore } = context.params
  await waitUntilK3sStable(host, context, { role, datastore, polls: await pollsToWatch(host, context) })
  return ReceiptSchema.parse(receipt ?? { seconds: 0, cured: false })
}

/** Starts k3s, or restarts it if it runs with outdated settings, and waits until it is up. */
export const k3sStartStep: StepModule<'k3s.start'> = {
  check: checkK3sStart,
  note: noteK3sStart,
  apply,
  verify,
  undo: undoK3sStart,
}
