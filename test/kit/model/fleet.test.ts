import { expect, it, onTestFinished } from 'vitest'
import { checkSeed, createFleetTemplate } from './sequences.ts'

it("a fleet's random sequence breaks no promise", { timeout: 600_000 }, async () => {
  const template = await createFleetTemplate()
  onTestFinished(() => template.removeTemplate())
  expect(await checkSeed(template, 406)).toBeNull()
})
