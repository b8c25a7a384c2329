import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { labHostFolder } from './paths.ts'

/** Power controls of a lab host. */
export interface PowerControl {
  /** Simulates a power cut. Every process in the host is dead when this resolves. */
  powerCut(): Promise<void>
  /**
   * Boots a powered-off host from its existing files. Returns the milliseconds until systemd and the network
   * were up.
   */
  boot(): Promise<number>
  /** Reboots the host cleanly. */
  reboot(): Promise<number>
  /** Shuts the host down cleanly. */
  shutdown(): Promise<void>
}

/** What differs between a container and a guest. */
export interface Machine extends PowerControl {
  readonly leader: () => number | undefined
  /** Returns the command of this machine that runs `argv` in the running host. */
  readonly enter: (argv: readonly string[]) => string[]
}

export const HOST_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

export const consoleFile = (lab: string, host: string): string =>
  join(labHostFolder(lab, host), 'console.log')

/**
 * Starts the program that runs a host, detached because a lab may outlive this process. Returns a function
 * that reports whether it has exited.
 */
export function spawnWithConsole(
  lab: string,
  host: string,
  [file = 'false', ...args]: readonly string[],
): () => boolean {
  const log = openSync(consoleFile(lab, host), 'a')
  const child = spawn(file, args, {
    detached: true,
    stdio: ['ignore', log, log],
    cwd: '/',
    env: { PATH: process.env['PATH'], SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'yes', LANG: 'C.UTF-8' },
  })
  closeSync(log)
  child.unref()
  return () => child.exitCode !== null || child.signalCode !== null
}

export const consoleTail = (lab: string, host: string): string =>
  readFileSync(consoleFile(lab, host), 'utf8').trim().split('\n').slice(-15).join('\n')
