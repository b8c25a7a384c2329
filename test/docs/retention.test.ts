import { expect, it } from 'vitest'
import { RETENTION_RULES } from '../../packages/coordinator/src/store/retention.ts'
import { readPage } from './pages.ts'

it("the retention docs match the coordinator's retention periods", () => {
  const rows = readPage('docs/reference/retention.md')
    .text.split('\n')
    .filter((line) => /^\| .* \| \d+ \|/.test(line))
  expect(rows).toEqual(
    RETENTION_RULES.map(({ what, days, stays }) => `| ${what} | ${String(days)} | ${stays} |`),
  )
})
