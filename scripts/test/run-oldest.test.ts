import { expect, it } from 'vitest'
import { runOldest } from './run-oldest.ts'

const RESULTS = {
  passes: { isOk: true, seconds: 500, counts: [2, 0, 1] },
  skips: { isOk: true, seconds: 1, counts: [0, 0, 3] },
  fails: { isOk: false, seconds: 10, counts: [0, 1, 0] },
}

const run = (...oldestFirst: (keyof typeof RESULTS)[]) =>
  runOldest({
    oldestFirst,
    runFile: async (file) => ({ ...RESULTS[file as keyof typeof RESULTS], summary: file }),
    print: () => undefined,
  })

it("the oldest files run until 15 minutes are spent, and one that can't run here is named", async () => {
  expect(await run('skips', 'passes', 'passes', 'fails')).toMatchObject({
    isOk: true,
    counts: [4],
    summary: "skips: can't run on this machine\npasses\npasses",
  })
})

it("a failure among the oldest files fails the gate, but doesn't stop the others", async () => {
  expect(await run('fails', 'passes')).toMatchObject({ isOk: false, summary: 'fails\npasses' })
})
