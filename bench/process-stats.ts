import type { ChildProcess } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'

/** Memory of a process in MB (10^6 bytes): the resident set, and the part of it that isn't file-backed. */
export type ProcessMemory = { readonly resident: number; readonly anonymous: number }

/** Reads the memory of a process from /proc/PID/status, with the peak of its resident set. */
export const readProcessMemory = (pid: number): ProcessMemory & { readonly peak: number } => {
  const status = readFileSync(`/proc/${String(pid)}/status`, 'utf8')
  const field = (name: string): number =>
    (Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? Number.NaN) * 1024) / 1e6
  return { resident: field('VmRSS'), peak: field('VmHWM'), anonymous: field('RssAnon') }
}

/** Returns the CPU time of all threads of a process in milliseconds. Threads that have exited aren't counted. */
export const cpuTimeMsOf = (pid: number): number => {
  const tasks = `/proc/${String(pid)}/task`
  return readdirSync(tasks).reduce(
    (sum, task) => sum + Number(readFileSync(`${tasks}/${task}/schedstat`, 'utf8').split(' ')[0]) / 1e6,
    0,
  )
}

/** Measures a process's CPU use over the next `ms` milliseconds, as a percentage of one core. */
export const measureCpuPercent = async (pid: number, ms: number): Promise<string> => {
  const before = cpuTimeMsOf(pid)
  await wait(ms)
  return `${(((cpuTimeMsOf(pid) - before) / ms) * 100).toFixed(1)} % of a core`
}

/** Returns the PID of a child process. Throws if the process failed to start. */
export const pidOf = ({ pid }: ChildProcess): number => {
  if (pid === undefined) throw new Error('the process was not started')
  return pid
}

/** Kills a child process and waits for it to exit. */
export const stopProcess = async (child: ChildProcess): Promise<void> => {
  const gone = new Promise((resolve) => void child.once('exit', resolve))
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill()
  await gone
}

/** The unit of the times in /proc/PID/stat. */
const MS_PER_TICK = 10

/** Returns the CPU time of a process and of the children that it has waited for, in milliseconds. */
export const cpuTimeWithChildrenMsOf = (pid: number): number =>
  cpuTimeMsIn(readFileSync(`/proc/${String(pid)}/stat`, 'utf8'))

/** Like `cpuTimeWithChildrenMsOf`, for the content of /proc/PID/stat. */
export const cpuTimeMsIn = (stat: string): number => {
  // utime, stime, cutime and cstime are fields 14 to 17. Field 2 is the name, which may contain spaces.
  const ticks = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15)
  return ticks.reduce((sum, count) => sum + Number(count) * MS_PER_TICK, 0)
}
