import { rmSync } from 'node:fs'
import { expect, it } from 'vitest'
import { dieAndGoOn, liveInPeace, makeTemplate } from '@drover/test/kit/coordinator/crash-lane.ts'

it("resumes without repeating a step when killed before or after any commit in a cluster's lifecycle", async () => {
  const template = await makeTemplate()
  const { moments, ledger } = await liveInPeace(template)
  expect(moments).toBeGreaterThan(100)
  for (let moment = 1; moment <= moments; moment += 1) {
    expect(
      await dieAndGoOn(template, moment),
      `killed at moment ${String(moment)} of ${String(moments)}`,
    ).toEqual({ signal: 'SIGKILL', ledger })
  }
  rmSync(template, { recursive: true, force: true })
})
