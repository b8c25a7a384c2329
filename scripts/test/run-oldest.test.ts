import { expect, it } from 'vitest'
import { runOldest } from './run-oldest.ts'

const RESULTS = {
  passes: { isOk: true, seconds: 400, counts: [2, 0, 1] },
  long: { isOk: true, seconds: 5000, counts: [1, 0, 0] },
  skips: { isOk: true, seconds: 1, counts: [0, 0, 3] },
  fails: { isOk: false, seconds: 10, counts: [0, 1, 0] },
}

const run = (...files: (keyof typeof RESULTS)[]) =>
  runOldest({
    oldestFirst: files.map((file) => ({ file, seconds: RESULTS[file].seconds })),
    runFile: async (file) => ({ ...RESULTS[file as keyof typeof RESULTS], summary: file }),
    print: () => undefined,
  })

it("the oldest files run until 15 minutes are spent, and one that can't run here is named", async () => {
  expect(await run('skips', 'passes', 'passes', 'passes')).toMatchObject({
    isOk: true,
    counts: [4],
    summary: "skips: can't run on this machine\npasses\npasses",
  })
})

it('a file that takes longer than the remaining time runs only once it is the oldest', async () => {
  expect(await run('passes', 'long', 'passes')).toMatchObject({ summary: 'passes\npasses' })
  expect(await run('skips', 'long', 'passes')).toMatchObject({ counts: [1], seconds: 5001 })
})

it("a failure among the oldest files fails the gate, but doesn't stop the others", async () => {
  expect(await run('fails', 'passes')).toMatchObject({ isOk: false, summary: 'fails\npasses' })
})
