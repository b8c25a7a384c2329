import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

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
