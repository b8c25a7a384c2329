import type { Role } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import type { UnitState } from '../units.ts'
import { FLANNEL_SUBNET_ENV, isFlannelOff } from './flannel.ts'
import { absolutePath } from '../path.ts'

/**
 * Returns true if a host's k3s is up. A k3s agent also counts as up once its kubelet is healthy and flannel
 * has a subnet or is off. Its unit stays `activating` until the network policy controller sees a Ready
 * heartbeat newer than its own start, which takes up to five minutes, or until another CNI is installed.
 */
export const isK3sUp = async (host: HostReader, role: Role, unit: UnitState): Promise<boolean> => {
  if (unit.active === 'active') return true
  if (role === 'server' || unit.active !== 'activating' || unit.sub !== 'start') return false
  if (!(await host.files.has(FLANNEL_SUBNET_ENV)) && !(await isFlannelOff(host))) return false
  return host.kube.isKubeletHealthy()
}

/** Returns the files that show whether the cgroup in a line of /proc/PID/cgroup is frozen. */
const freezerFiles = (line: string): readonly string[] => {
  const [, controllers, path] = /^\d+:([^:]*):((?:\/[^/.][^/]*)+)$/.exec(line) ?? []
  if (path === undefined) return []
  if (controllers === 'freezer') return [`/sys/fs/cgroup/freezer${path}/freezer.state`]
  return controllers === ''
    ? ['', '/unified'].map((mount) => `/sys/fs/cgroup${mount}${path}/cgroup.events`)
    : []
}

/** True if a process was stopped by a signal such as SIGSTOP, or its cgroup is frozen. */
export const isProcessFrozen = async ({ files }: HostReader, pid: number): Promise<boolean> => {
  // Reading fails with ESRCH if the process has just exited.
  const read = async (path: string): Promise<string> =>
    (await files.text(absolutePath(path)).catch(() => null)) ?? ''
  const stat = await read(`/proc/${String(pid)}/stat`)
  if (stat.slice(stat.lastIndexOf(')')).startsWith(') T')) return true
  const cgroups = (await read(`/proc/${String(pid)}/cgroup`)).split('\n')
  const states = await Promise.all(cgroups.flatMap(freezerFiles).map(read))
  return states.some((text) => /^(?:frozen 1|FROZEN)$/m.test(text))
}

const UNITS = '/etc/systemd/system'

/**
 * Returns why an installed unit won't start at boot, or null. It asks systemd only if the usual link is
 * missing, so that a healthy host needs no subprocess.
 */
export const whyNotAtBoot = async ({ files, units }: HostReader, unit: string): Promise<string | null> => {
  const file = absolutePath(`${UNITS}/${unit}.service`)
  if ((await files.readLink(file)) === '/dev/null') return `${unit}.service is masked`
  if (await files.has(absolutePath(`${UNITS}/multi-user.target.wants/${unit}.service`))) return null
  if (!(await files.has(file)) || (await units.state(unit)).enabled) return null
  return `${unit}.service is disabled`
}
