// The freezer of a pod's cgroup. Unlike a container's, it lets exec probes wait instead of fail.

/**
 * Writing `freeze` or `thaw` to `control` changes the state. `status` shows `frozen` once all tasks have
 * stopped.
 */
export type Freezer = {
  readonly version: 1 | 2
  /** The pod's UID. */
  readonly pod: string
  readonly control: string
  readonly freeze: string
  readonly thaw: string
  readonly status: string
  readonly frozen: string
}

/** Both cgroup drivers name a pod's cgroup after its UID. A pod that runs pods itself has more below. */
const POD_CGROUP = /^(?:\/[\w.-]+)*?\/(?:[\w-]+-)?pod([\da-f_-]{32,36})(?:\.slice)?(?=\/|$)/

/** Takes a process's /proc/PID/cgroup. Returns null unless the process is in a pod. */
export const podFreezerOf = (cgroups: string): Freezer | null => {
  const v1 = /^\d+:freezer:(.*)$/m.exec(cgroups)?.[1]
  const [group, uid = ''] = POD_CGROUP.exec(v1 ?? /^0::(.*)$/m.exec(cgroups)?.[1] ?? '') ?? []
  if (group === undefined) return null
  const pod = uid.replaceAll('_', '-')
  if (v1 !== undefined) {
    const state = `/sys/fs/cgroup/freezer${group}/freezer.state`
    return {
      version: 1,
      pod,
      control: state,
      freeze: 'FROZEN',
      thaw: 'THAWED',
      status: state,
      frozen: 'FROZEN',
    }
  }
  const folder = `/sys/fs/cgroup${group}`
  return {
    version: 2,
    pod,
    control: `${folder}/cgroup.freeze`,
    freeze: '1',
    thaw: '0',
    status: `${folder}/cgroup.events`,
    frozen: 'frozen 1',
  }
}

/** Returns the shell commands of a guard: it freezes the pods, and thaws them when the time is up. */
export const guardScriptsOf = (freezers: readonly Freezer[], limitMs: number) => {
  const set = (state: 'freeze' | 'thaw'): string =>
    freezers.map((freezer) => `echo ${freezer[state]} >${freezer.control}`).join('; ')
  return { pause: `${set('freeze')}; sleep ${String(limitMs / 1000)}; ${set('thaw')}`, thaw: set('thaw') }
}

export type GuardScripts = ReturnType<typeof guardScriptsOf>
