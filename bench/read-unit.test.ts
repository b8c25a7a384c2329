import { expect, test } from 'vitest'
import { readUnitSettings } from './read-unit.ts'

test.each(['drover-agent', 'drover-coordinator'] as const)(
  "reads only the Node.js options, not the program's arguments, from the %s unit",
  (name) => {
    const { options } = readUnitSettings(name)
    expect(options.length).toBeGreaterThan(0)
    for (const option of options) expect(option).toMatch(/^--[a-z][a-z\d-]+(=\d+)?$/)
  },
)
