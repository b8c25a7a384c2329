import { expect, it } from 'vitest'
import { drawSequence } from './events.ts'
import { runSequence } from './model-site.ts'

const BATCH = 2000
const COUNT = Number(process.env['DROVER_MODEL_SEQUENCES'] ?? 100_000)

it.each(Array.from({ length: Math.ceil(COUNT / BATCH) }, (_, batch) => 1 + batch * BATCH))(
  'the sequences from seed %i on lose no volume backup',
  (first) => {
    const seeds = Array.from({ length: BATCH }, (_, index) => first + index)
    expect(seeds.flatMap((seed) => runSequence(drawSequence(seed)).broken ?? []).slice(0, 3)).toEqual([])
  },
)
