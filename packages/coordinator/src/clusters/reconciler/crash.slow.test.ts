import { rmSync } from 'node:fs'
import { expect, it } from 'vitest'
import {
  crashAndResume,
  runWithoutCrash,
  createDataDirTemplate,
} from '@drover/test/kit/coordinator/crash-harness.ts'

it("resumes without repeating a step when killed before or after any commit in a cluster's lifecycle", async () => {
  const template = await createDataDirTemplate()
  const { moments: crashPoints, ledger } = await runWithoutCrash(template)
  expect(crashPoints).toBeGreaterThan(100)
  for (let crashPoint = 1; crashPoint <= crashPoints; crashPoint += 1) {
    expect(
      await crashAndResume(template, crashPoint),
      `killed at moment ${String(crashPoint)} of ${String(crashPoints)}`,
    ).toEqual({ signal: 'SIGKILL', ledger })
  }
  rmSync(template, { recursive: true, force: true })
})
