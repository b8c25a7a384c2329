import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { DRILL_LAYOUT } from '../../../packages/agent/src/core/drill/drill-unit.ts'

/** Gives the fake host this much available memory. */
export const setAvailableMemory = (root: string, mib = 4096): void =>
  writeFileSync(`${root}/proc/meminfo`, `MemTotal: 8388608 kB\nMemAvailable: ${String(mib * 1024)} kB\n`)

/** Runs a drill's unit to its end at once. The restored etcd has one object for each word in the snapshot. */
export const runSimDrill = (root: string): void => {
  const snapshot = `${root}${DRILL_LAYOUT.etcd}`
  if (existsSync(snapshot)) {
    const count = readFileSync(snapshot, 'utf8').split(' ').length
    const response = JSON.stringify({ header: { revision: '1' }, count: String(count) })
    writeFileSync(`${root}${DRILL_LAYOUT.countThen}`, response)
  }
  writeFileSync(`${root}${DRILL_LAYOUT.stage}`, 'done\n')
  rmSync(`${root}${DRILL_LAYOUT.data}`, { recursive: true })
}
