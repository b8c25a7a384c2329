import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { runCommand, runOrThrow, type ExecOptions, type ExecResult } from './command.ts'
import { cgroupPids, createJoinableCgroup, killCgroup, signalProcess } from './cgroups.ts'
import type { LabHostState } from './lab-state.ts'
import { consoleTail, HOST_PATH, type Machine, type PowerControl, spawnWithConsole } from './machine.ts'
import { labFolder } from './paths.ts'
import { cgroupExecPrefix } from './vantage.ts'

/** The parts of a lab host that its power controls need. */
interface PowerTarget {
  readonly lab: string
  readonly state: LabHostState
  readonly leader: () => number | undefined
  readonly exec: (argv: readonly string[], options?: ExecOptions) => Promise<ExecResult>
}

const SUPERVISOR_SCRIPT = fileURLToPath(new URL('keep-host.sh', import.meta.url))
const BOOT_TIMEOUT_MS = 120_000

// A host counts as booted once systemd's basic.target is active and every NIC has an address.
const WAIT_FOR_BOOT_SCRIPT = `up() {
  systemctl -q is-active basic.target || return 1
  [ -e /etc/lab-boots-offline ] && return
  for nic; do ip -o address show "$nic" scope global -tentative | grep -q inet || return 1; done
}
until up "$@"; do sleep 0.03; done`

/** Controls a systemd-nspawn container. */
export function createContainerMachine(lab: string, state: LabHostState): Machine {
  const leader = initPidFinder(lab, state.name)
  const enter: Machine['enter'] = (argv) => {
    const pid = leader()
    if (pid === undefined) throw new Error(`host ${state.name} is off`)
    const group = cgroupExecPrefix(createJoinableCgroup(lab, `${state.name}.exec`))
    return [...group, 'nsenter', '-t', String(pid), '-a', '--', ...argv]
  }
  const exec: PowerTarget['exec'] = async (argv, options) =>
    runCommand(enter(['env', '-i', HOST_PATH, ...argv]), options)
  return { leader, enter, ...createPowerControl({ lab, state, leader, exec }) }
}

function createPowerControl(host: PowerTarget): PowerControl {
  const supervisorGroup = `${host.state.name}.keeper`
  const isOn = (): boolean => cgroupPids(host.lab, supervisorGroup).length > 0
  return {
    powerCut: async () => {
      const leader = host.leader()
      // Kill processes in PID order, so that parents die before their children, and init last. Otherwise a
      // Drover step could see its subprocess fail and record the failure, which can't happen in a real power
      // cut.
      const others = cgroupPids(host.lab, host.state.name)
        .filter((pid) => pid !== leader)
        .toSorted((a, b) => a - b)
      for (const pid of others) signalProcess(pid)
      if (leader !== undefined) signalProcess(leader)
      await killHost(host)
    },
    boot: async () => {
      if (isOn()) throw new Error(`host ${host.state.name} is on`)
      const startedAt = performance.now()
      const supervisor = ['sh', SUPERVISOR_SCRIPT, 'keep', labFolder(host.lab), host.state.name]
      await waitForBoot(host, spawnWithConsole(host.lab, host.state.name, supervisor))
      return Math.round(performance.now() - startedAt)
    },
    reboot: async () => {
      const before = host.leader()
      const startedAt = performance.now()
      await host.exec(['systemctl', 'reboot'])
      const over = (): boolean => {
        resumeStoppedCommands(host)
        return !isOn()
      }
      await waitForBoot(host, over, before)
      return Math.round(performance.now() - startedAt)
    },
    shutdown: async () => {
      await host.exec(['systemctl', 'poweroff'])
      for (const limit = Date.now() + BOOT_TIMEOUT_MS; isOn() && Date.now() < limit;) {
        resumeStoppedCommands(host)
        await delay(20)
      }
      await killHost(host)
    },
  }
}

// Sends SIGCONT to the `nsenter` processes that run commands in the host. During shutdown systemd sends
// SIGSTOP to all processes before killing them, and nsenter stops along with its child. A stopped nsenter
// never reaps the child, so the shutdown would wait 90 s.
function resumeStoppedCommands({ lab, state }: PowerTarget): void {
  for (const pid of cgroupPids(lab, `${state.name}.exec`)) signalProcess(pid, 'SIGCONT')
}

async function waitForBoot(host: PowerTarget, ended: () => boolean, previousInitPid?: number): Promise<void> {
  const { name, nics } = host.state
  const argv = ['sh', '-c', WAIT_FOR_BOOT_SCRIPT, 'sh', ...nics.map((nic) => nic.name)]
  for (const limit = Date.now() + BOOT_TIMEOUT_MS; ; await delay(20)) {
    if (Date.now() > limit)
      throw new Error(`host ${name} does not boot; its console says:\n${consoleTail(host.lab, name)}`)
    if (ended())
      throw new Error(`host ${name} ended while it booted; its console says:\n${consoleTail(host.lab, name)}`)
    const pid = host.leader()
    if (pid === undefined || pid === previousInitPid) continue
    try {
      if ((await host.exec(argv, { timeoutMs: Math.max(1, limit - Date.now()) })).code === 0) return
    } catch {
      // During startup, init's PID can change, and init can be missed while it moves to its own cgroup.
    }
  }
}

async function killHost({ lab, state }: PowerTarget): Promise<void> {
  for (const group of [state.name, `${state.name}.keeper`, `${state.name}.exec`]) await killCgroup(lab, group)
  await runOrThrow(['sh', SUPERVISOR_SCRIPT, 'unplug', labFolder(lab), state.name])
}

/**
 * Returns a function that finds the host's init: the process with PID 1 in a PID namespace directly below
 * ours.
 */
function initPidFinder(lab: string, host: string): () => number | undefined {
  const isLeader = (pid: number): boolean => {
    const [, ids = ''] = /^NSpid:\t(.*)$/m.exec(statusOf(pid)) ?? []
    return /^\d+\t1$/.test(ids) && /^Name:\tsystemd$/m.test(statusOf(pid))
  }
  return () => cgroupPids(lab, host).find(isLeader)
}

function statusOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8')
  } catch {
    return ''
  }
}
