// Stops a host's containers while k3s is stopped, so that no kubelet starts them again before the restored
// cluster is up. k3s's containerd ends with k3s, so it is started on its own for this.
import { K3S_LAYOUT } from '@drover/protocol'
import { type Container, groupContainersToStop, parseInspectedContainers } from '../../core/k3s/containers.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { poll } from '../../host/poll.ts'
import { k3sPrograms } from '../../host/read/k3s-markers.ts'
import { K3S_BIN_FOLDER, type RunResult, TOOL_FOLDERS } from '../../host/tools.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import { isUnitRunning, isUnitStopped } from '../../host/units.ts'
import { findK3sProcessesAndMounts } from '../uninstall/leftovers.ts'

type Progress = { readonly reportProgress: (detail: string) => void; readonly elapsed: () => number }

const UNIT = 'drover-containerd'
const CONTAINERD = absolutePath(`${K3S_BIN_FOLDER}/containerd`)
const STATE_FOLDER = '/run/k3s/containerd'

/** Grace periods are cut short to fit these, which keeps a step within its time limit. */
const BUDGET_SECONDS = { applications: 300, infrastructure: 60 } as const
/** crictl stops one container at a time, and each crictl is a process of some 40 MB. */
const MAX_CONCURRENT = 16
/** Keeps the output of `crictl inspect` below the limit for a command. */
const INSPECT_BATCH = 15

const crictl = (host: HostWriter, args: readonly string[], limitSeconds = 30): Promise<RunResult> =>
  host.units.run({
    title: `crictl ${args[0] ?? ''}`,
    command: [k3sPrograms(host).binary, 'crictl', ...args],
    limitSeconds,
  })

/** Returns the running containers, or null if the container runtime doesn't answer. */
const listContainers = async (host: HostWriter): Promise<readonly Container[] | null> => {
  const listed = await crictl(host, ['ps', '--quiet'])
  if (listed.code !== 0) return null
  const ids = listed.stdout.split('\n').filter((id) => id !== '')
  const containers: Container[] = []
  while (ids.length > 0) {
    const batch = ids.splice(0, INSPECT_BATCH)
    const { code, stdout } = await crictl(host, ['inspect', '--quiet', '--output=json', ...batch])
    const found = code === 0 ? parseInspectedContainers(stdout) : null
    if (found === null) return null
    containers.push(...found)
  }
  return containers
}

/** Returns false if a container may still be running. */
const stopGroup = async (
  host: HostWriter,
  containers: readonly Container[],
  { elapsed, budgetSeconds }: Pick<Progress, 'elapsed'> & { readonly budgetSeconds: number },
): Promise<boolean> => {
  const deadline = elapsed() + budgetSeconds * 1000
  const queue = containers.values()
  const work = async (): Promise<boolean> => {
    let hasStoppedAll = true
    for (const { id, graceSeconds } of queue) {
      const seconds = Math.max(1, Math.min(graceSeconds, Math.floor((deadline - elapsed()) / 1000)))
      const { code } = await crictl(host, ['stop', `--timeout=${String(seconds)}`, id], seconds + 30)
      hasStoppedAll &&= code === 0
    }
    return hasStoppedAll
  }
  return (await Promise.all(Array.from({ length: MAX_CONCURRENT }, work))).every(Boolean)
}

const stopGracefully = async (
  host: HostWriter,
  containers: readonly Container[],
  { reportProgress, elapsed }: Progress,
): Promise<boolean> => {
  const groups = groupContainersToStop(containers)
  let hasStoppedAll = true
  for (const name of ['applications', 'infrastructure'] as const) {
    if (groups[name].length === 0) continue
    reportProgress(`stopping the containers of ${name} (${String(groups[name].length)})`)
    if (!(await stopGroup(host, groups[name], { elapsed, budgetSeconds: BUDGET_SECONDS[name] })))
      hasStoppedAll = false
  }
  return hasStoppedAll
}

/** Stops the containerd that an interrupted step may have left, because k3s can't start its own beside it. */
export const stopTemporaryContainerd = async (host: HostWriter): Promise<void> => {
  if (!isUnitStopped(await host.units.state(UNIT))) await host.units.stop(UNIT)
}

/** Starts containerd as k3s does. It finds the running containers through their shims. */
const listWithTemporaryContainerd = async (host: HostWriter): Promise<readonly Container[] | null> => {
  if (!(await host.files.has(CONTAINERD))) return null
  await runAsUnit(host.tools, {
    unit: UNIT,
    options: ['--collect', `--setenv=PATH=${[K3S_BIN_FOLDER, ...TOOL_FOLDERS].join(':')}`],
    properties: ['KillMode=process', 'RuntimeMaxSec=600'],
    command: [
      CONTAINERD,
      `--config=${K3S_LAYOUT.data}/agent/etc/containerd/config.toml`,
      `--address=${STATE_FOLDER}/containerd.sock`,
      `--state=${STATE_FOLDER}`,
      `--root=${K3S_LAYOUT.data}/agent/containerd`,
    ],
  })
  const { containers } = await poll(
    host,
    { intervalMs: 1000, retries: 15, until: (one) => one.containers !== null || !one.isRunning },
    async () => ({
      containers: await listContainers(host),
      isRunning: isUnitRunning(await host.units.state(UNIT)),
    }),
  )
  return containers
}

/**
 * Stops the pods' containers, each with its stop signal and grace period. Their sandboxes and volumes stay,
 * and the next kubelet restarts or removes them. If containerd can't stop them, they are killed as by
 * k3s-killall.sh, because a broken runtime must not prevent a restore.
 */
export const stopContainers = async (host: HostWriter, progress: Progress): Promise<void> => {
  await stopTemporaryContainerd(host)
  // Without a shim of k3s's containerd, containers can only belong to a runtime that runs on its own.
  const hasShims = (await findK3sProcessesAndMounts(host)).pids.length > 0
  const containers = await (hasShims
    ? listWithTemporaryContainerd(host).catch(() => null)
    : listContainers(host))
  const hasStoppedAll = containers !== null && (await stopGracefully(host, containers, progress))
  await stopTemporaryContainerd(host)
  if (hasStoppedAll || !hasShims) return
  progress.reportProgress("killing the containers, because containerd can't stop them")
  for (const pid of (await findK3sProcessesAndMounts(host)).pids) await host.kernel.kill(pid)
}
