import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { SCENARIO_COMMANDS } from '../kit/commands/index.ts'
import { runScenario } from './run-scenario.ts'

const folder = import.meta.dirname
const isUpdate = process.env['DROVER_UPDATE_SCENARIOS'] === '1'

describe('scenarios', () => {
  it.each(readdirSync(folder).filter((name) => name.endsWith('.txt')))(
    'the planner scenario %s produces its recorded output',
    (name) => {
      const path = join(folder, name)
      const recorded = readFileSync(path, 'utf8')
      const actual = runScenario(recorded)
      if (isUpdate) writeFileSync(path, actual)
      expect(actual).toBe(isUpdate ? actual : recorded)
    },
  )

  it('every scenario command is used by at least one scenario', () => {
    const recorded = readdirSync(folder)
      .filter((name) => name.endsWith('.txt'))
      .map((name) => readFileSync(join(folder, name), 'utf8'))
      .join('\n')
    for (const { name } of SCENARIO_COMMANDS) expect(recorded).toMatch(new RegExp(`^${name}(?: |$)`, 'm'))
  })
})
