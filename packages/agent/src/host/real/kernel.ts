import { readdir, readFile, readlink, writeFile } from 'node:fs/promises'
import process from 'node:process'
import { constants } from 'node:fs'
import { DroverError, type SysctlName } from '@drover/protocol'
import { unescapeOctal } from '@drover/protocol/systems'
import type { HostProcess } from '../kernel.ts'
import { sysctlPath } from '../../core/linux/sysctl.ts'

const orEmpty = (promise: Promise<string>): Promise<string> => promise.catch(() => '')

/** Returns a process's PID namespace ID, or '' if it can't be read. */
const pidNamespaceOf = (pid: string): Promise<string> => orEmpty(readlink(`/proc/${pid}/ns/pid`))

const readProcess = async (pid: number, ownNamespace: string): Promise<HostProcess | null> => {
  const folder = `/proc/${String(pid)}`
  const stat = await orEmpty(readFile(`${folder}/stat`, 'utf8'))
  const parent = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])
  if (!Number.isInteger(parent)) return null
  const exe = await orEmpty(readlink(`${folder}/exe`))
  const namespace = await pidNamespaceOf(String(pid))
  return {
    pid,
    parent,
    exe: exe.replace(/ \(deleted\)$/, ''),
    cgroup: (await orEmpty(readFile(`${folder}/cgroup`, 'utf8'))).trim(),
    ...(namespace === '' || ownNamespace === '' || namespace === ownNamespace ? {} : { contained: true }),
  }
}

/** Lists all processes in /proc, skipping any that exit during the scan. */
export const readProcesses = async (): Promise<readonly HostProcess[]> => {
  const names = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
  const ownNamespace = await pidNamespaceOf('self')
  const read = await Promise.all(names.map((name) => readProcess(Number(name), ownNamespace)))
  return read.filter((one) => one !== null)
}

/** Sends SIGKILL to a process, ignoring one that has already exited. */
export const killProcess = async (pid: number): Promise<void> => {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}

/** Mount points of this mount namespace, in the order in which they were mounted. */
export const readMounts = async (): Promise<readonly string[]> => {
  const text = await readFile('/proc/self/mountinfo', 'utf8')
  return text.split('\n').flatMap((line) => {
    const point = line.split(' ')[4]
    return point === undefined ? [] : [unescapeOctal(point)]
  })
}

/**
 * Sets a sysctl with one in-place write, because files in /proc/sys can't be replaced. `root` is prefixed to
 * the path.
 */
export const setSysctl = async (root: string, name: SysctlName, value: number): Promise<void> => {
  try {
    await writeFile(`${root}${sysctlPath(name)}`, `${String(value)}\n`, {
      flag: constants.O_WRONLY | constants.O_TRUNC,
    })
  } catch (error) {
    throw new DroverError('sysctl.refused', `the kernel rejects ${name} = ${String(value)}`, {
      evidence: String(error),
      cause: error,
    })
  }
}
