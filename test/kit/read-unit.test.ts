import { expect, test } from 'vitest'
import { readUnitSettings } from './read-unit.ts'

test.each(['drover-agent', 'drover-coordinator'] as const)(
  "readUnitSettings returns the Node.js options of the %s unit, without the program's arguments",
  (name) => {
    const { options } = readUnitSettings(name)
    expect(options.length).toBeGreaterThan(0)
    for (const option of options) expect(option).toMatch(/^--[a-z][a-z\d-]+(=\d+)?$/)
  },
)
