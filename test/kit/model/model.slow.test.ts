import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkSeed } from './sequences.ts'
import { ModelSite } from './site.ts'

const COUNT = Number(process.env['DROVER_MODEL_SEQUENCES'] ?? 500)

describe("a cluster's life", () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()))
  afterAll(() => template.removeTemplate())

  it.each(Array.from({ length: COUNT }, (_, at) => 1 + at))(
    'the sequence of seed %i breaks no promise',
    async (seed) => {
      expect(await checkSeed(template, seed)).toBeNull()
    },
  )
})
