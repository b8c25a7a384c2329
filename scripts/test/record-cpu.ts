// A setup file that measures the CPU time of each test file, with the programs that it has waited for.
import { readFileSync } from 'node:fs'
import { afterAll, beforeEach } from 'vitest'

const MS_PER_TICK = 10

const cpuMs = (): number => {
  const stat = readFileSync('/proc/self/stat', 'utf8')
  const ticks = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15)
  return ticks.reduce((sum, one) => sum + Number(one) * MS_PER_TICK, 0)
}

const before = cpuMs()
const file: { meta: object } = { meta: {} }
beforeEach(({ task }) => void (file.meta = task.file.meta))
afterAll(() => void Object.assign(file.meta, { cpuMs: cpuMs() - before }))
