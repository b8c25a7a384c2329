import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { findBrokenPromise } from './sequences.ts'
import { ModelSite } from './site.ts'

const BATCH = 100
const COUNT = Number(process.env['DROVER_MODEL_SEQUENCES'] ?? 20_000)

describe('where features meet', () => {
  let template: ModelSite
  beforeAll(async () => void (template = await ModelSite.createTemplate()))
  afterAll(() => template.remove())

  it.each(Array.from({ length: Math.ceil(COUNT / BATCH) }, (_, batch) => 1 + batch * BATCH))(
    'the sequences from seed %i on break no promise',
    async (first) => {
      expect(await findBrokenPromise(template, first, BATCH)).toBeNull()
    },
  )
})
