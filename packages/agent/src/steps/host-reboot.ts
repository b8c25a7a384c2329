import { DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../host/host.ts'
import { poll } from '../host/poll.ts'
import { readCurrentBoot } from '../host/read/current-boot.ts'
import { whyNotAtBoot } from '../host/read/services.ts'
import { checkQuorumForRestart } from './preconditions/etcd.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from './shared/step.ts'
import type { HostProcess } from '../host/kernel.ts'

const POLL = { intervalMs: 2_000, retries: 45 } as const

/** dnf is a Python program, so it is recognized only in Drover's own unit. */
const isInstalling = ({ exe, cgroup, contained }: HostProcess): boolean =>
  contained !== true &&
  (/\/(?:dpkg|rpm|dnf5)$/.test(exe) ||
    (cgroup.includes('drover-packages') && /\/(?:apt-get|[\w-]*python[\d.]*)$/.test(exe)))

/** Waits until no package is being installed, because a shutdown would interrupt that. Throws after 90 s. */
export const awaitIdlePackageManager = async (
  host: HostReader,
  reportProgress: (detail: string) => void,
): Promise<void> => {
  const busy = await poll<string | null>(host, { ...POLL, until: (found) => found === null }, async () => {
    const found = (await host.kernel.processes()).find(isInstalling)
    if (found === undefined) return null
    const process = `process ${String(found.pid)} (${found.exe})`
    reportProgress(`waiting for ${process}, which is installing packages`)
    return process
  })
  if (busy !== null)
    throw new DroverError(
      'packages.locked',
      `the host wasn't rebooted, because ${busy} is installing packages`,
    )
}

type Context = StepContext<'host.reboot'>

/**
 * systemd stops this process early in a shutdown. If the process is still running after this many polls, the
 * host isn't rebooting.
 */
const SHUTDOWN_POLLS = 480

const hasRebooted = async (host: HostReader, { params }: Context): Promise<boolean> =>
  (await readCurrentBoot(host)) !== params.boot

const isShuttingDown = async ({ tools }: HostReader): Promise<boolean> =>
  (await tools.read('systemctl', ['is-system-running'])).stdout.trim() === 'stopping'

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  if (await hasRebooted(host, context)) return { is: 'satisfied', message: 'the host has rebooted' }
  if (context.params.powerOff === true) return { is: 'needed', message: 'the host is on' }
  const disabled = await whyNotAtBoot(host, 'drover-agent')
  if (disabled !== null) return blocked('reboot.no-return', disabled)
  return (await checkQuorumForRestart(host)) ?? { is: 'needed', message: "the host hasn't rebooted yet" }
}

const awaitSafeReboot = async (host: HostReader, context: Context): Promise<void> => {
  await awaitIdlePackageManager(host, context.reportProgress)
  // Check the quorum again, because another server may have failed during the wait.
  const refusal = await checkQuorumForRestart(host)
  if (refusal !== null) throw new DroverError(refusal.code, refusal.message)
}

/** From systemd 257 on, a blocking inhibitor also stops root. Without polkit, logind only denies access. */
const INHIBITED = /inhibit|Access denied|authentication required/i
/** How long an inhibitor may hold the host up. A poweroff has little time, because the power may be failing. */
const INHIBITOR_LIMIT_MS = { poweroff: 15_000, reboot: 90_000 } as const
type Verb = keyof typeof INHIBITOR_LIMIT_MS

/** Returns systemctl's error, or null once the shutdown has begun. */
const requestShutdown = async (
  host: HostWriter,
  context: Context,
  args: readonly string[],
): Promise<string | null> => {
  if (context.params.powerOff !== true) await awaitSafeReboot(host, context)
  const { code, stderr } = await host.tools.change('systemctl', args)
  // The shutdown may kill systemctl itself, and systemd refuses a second request after a crash of this step.
  return code === 0 || code === null || (await isShuttingDown(host)) ? null : stderr.trim()
}

/** Going past logind comes last, because the kubelet then gets no time to stop its pods. */
const shutDownDespiteInhibitors = async (
  host: HostWriter,
  context: Context,
  verb: Verb,
): Promise<string | null> => {
  for (let waitedMs = 0; waitedMs < INHIBITOR_LIMIT_MS[verb]; waitedMs += POLL.intervalMs) {
    const refusal = await requestShutdown(host, context, [verb])
    if (refusal === null || !INHIBITED.test(refusal)) return refusal
    context.reportProgress('waiting for a program that inhibits the shutdown')
    await host.pause(POLL.intervalMs)
    context.signal.throwIfAborted()
  }
  if ((await requestShutdown(host, context, [verb, '--ignore-inhibitors'])) === null) return null
  return requestShutdown(host, context, [
    'start',
    '--no-block',
    '--job-mode=replace-irreversibly',
    `${verb}.target`,
  ])
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const verb = context.params.powerOff === true ? 'poweroff' : 'reboot'
  const evidence = await shutDownDespiteInhibitors(host, context, verb)
  if (evidence !== null)
    throw new DroverError('reboot.failed', `systemctl ${verb} failed: ${evidence.slice(0, 500)}`, {
      evidence,
    })
  context.reportProgress('shutting down')
  await poll(host, { intervalMs: 1000, retries: SHUTDOWN_POLLS }, () => hasRebooted(host, context))
  return null
}

/** Reboots the host. The order names the boot to end, so repeating it can't cause a second reboot. */
export const hostRebootStep: StepModule<'host.reboot'> = {
  check,
  apply,
  verify: async (host, context) => {
    if (await hasRebooted(host, context)) return {}
    throw new DroverError('reboot.failed', "systemd accepted the reboot, but the host hasn't shut down")
  },
  undo: 'irreversible',
}
