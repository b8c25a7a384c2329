import { spawnSync } from 'node:child_process'
import { readdirSync, readlinkSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { tryOr } from '@drover/protocol'
import { refuseCommand } from './arguments.ts'

const UNIT = 'drover-coordinator.service'

/**
 * Returns the state of the systemd service for a data directory. `running` includes starting up, and `none`
 * means that the service doesn't manage this directory.
 */
export const coordinatorServiceState = (root: string): 'running' | 'stopped' | 'none' => {
  const args = ['show', UNIT, '--property=LoadState,ActiveState,Environment']
  const { status, stdout } = spawnSync('systemctl', args, { encoding: 'utf8' })
  const lines = (status === 0 ? stdout : '').split('\n')
  const isOurs = lines.some(
    (line) => line.startsWith('Environment=') && line.slice(12).split(' ').includes(`DROVER_HOME=${root}`),
  )
  if (!isOurs) return 'none'
  return lines.includes('ActiveState=inactive') || lines.includes('ActiveState=failed')
    ? 'stopped'
    : 'running'
}

/** Enables, starts or stops the service and waits for it. Throws with systemd's error text. */
export const controlService = (action: 'enable' | 'start' | 'stop'): void => {
  const { status, stderr, error } = spawnSync('systemctl', [action, UNIT], { encoding: 'utf8' })
  if (status === 0) return
  const reason = error?.message ?? stderr.trim()
  refuseCommand(`systemd couldn't ${action} ${UNIT}: ${reason}`)
}

/**
 * Returns the pid of another process that has the file open, or null. Only root can see other users'
 * processes.
 */
export const findProcessUsing = (file: string): number | null => {
  const wanted = statSync(file, { throwIfNoEntry: false })
  if (wanted === undefined) return null
  const isWantedFile = (fd: string): boolean => {
    if (basename(readlinkSync(fd)) !== basename(file)) return false
    const { dev, ino } = statSync(fd)
    return dev === wanted.dev && ino === wanted.ino
  }
  const processes = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
  // Errors are ignored, because processes can exit and files can close during the scan.
  const found = processes.find((pid) =>
    tryOr(() => readdirSync(`/proc/${pid}/fd`), []).some((fd) =>
      tryOr(() => isWantedFile(`/proc/${pid}/fd/${fd}`), false),
    ),
  )
  return found === undefined ? null : Number(found)
}
