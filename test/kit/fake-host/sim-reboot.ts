import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { FakeHostState } from './host-state.ts'

const RANDOM = '/proc/sys/kernel/random'

/** Gives the fake host a boot that its Drover agent has counted. */
export const setSimBoot = (root: string, bootId: string, count: number): void => {
  mkdirSync(`${root}${RANDOM}`, { recursive: true })
  writeFileSync(`${root}${RANDOM}/boot_id`, `${bootId}\n`)
  writeFileSync(`${root}/var/lib/drover/boot.json`, JSON.stringify({ bootId, count }))
  writeFileSync(`${root}/run/drover/agent-state.json.boot`, '')
}

/** Simulates `systemctl reboot` as a container has it: the kernel's boot ID stays, and only the count rises. */
export const simReboot = (root: string, { ledger }: FakeHostState): void => {
  ledger.push('reboot')
  const last = JSON.parse(readFileSync(`${root}/var/lib/drover/boot.json`, 'utf8')) as {
    readonly bootId: string
    readonly count: number
  }
  setSimBoot(root, last.bootId, last.count + 1)
}
