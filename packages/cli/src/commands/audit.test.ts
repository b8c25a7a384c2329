import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { hashAuditEntry, type AuditEntry, type HostAuditCheckpoints } from '@drover/protocol'
import { createFakeIo, FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { runCli } from '../program.ts'

const LINE = {
  at: FAKE_CLOCK_START,
  who: 'ben',
  token: 't',
  via: 'api',
  from: '10.0.0.2',
  what: 'host.remove',
  on: 'node-1',
  cluster: null,
  plan: null,
  hash: null,
  why: null,
} as const

const chain = (who = 'ben'): AuditEntry[] =>
  [1, 2, 3, 4].reduce<AuditEntry[]>((all, seq) => {
    const end =
      seq % 2 === 0 ? ({ outcome: 'done', of: seq - 1 } as const) : ({ outcome: 'asked', of: null } as const)
    const entry = { ...LINE, ...end, who, seq, before: all.at(-1)?.digest ?? '' }
    return [...all, { ...entry, digest: hashAuditEntry(entry) }]
  }, [])
const HEAD = ['--head', `4:${String(chain()[3]?.digest)}`]

const site = { witnesses: [] as HostAuditCheckpoints[] }
beforeEach(() => void (site.witnesses = []))

const run = async (lines: readonly AuditEntry[], ...args: readonly string[]): Promise<string> => {
  const pages = [0, FAKE_CLOCK_START - 7 * 86_400_000].map(
    (since) => [`GET /api/v1/audit?since=${String(since)}`, lines] as const,
  )
  const io = createFakeIo({
    answers: {
      ...Object.fromEntries(pages),
      'GET /api/v1/audit/witnesses': site.witnesses,
      [`GET /api/v1/audit?after=${String(lines.at(-1)?.seq)}`]: [],
    },
  })
  return `${String(await runCli(args, io))} ${io.said.out}${io.said.err}`
}

it.each<[AuditEntry[], RegExp]>([
  [chain(), /^0 Lines 1 to 4 are intact/],
  [chain().toSpliced(1, 1), /^3 .*line 1 is followed by line 3/],
  [chain().map((line) => (line.seq === 2 ? { ...line, who: 'anna' } : line)), /^3 .*line 2 has been changed/],
  [[...chain('anna').slice(0, 2), ...chain().slice(2)], /^3 .*line 2 isn't the one that line 3 followed/],
  [chain().slice(2), /^3 .*the lines before 3 are missing/],
  [chain().slice(0, 3), /^3 .*doesn't have the line of --head/],
  [chain('anna'), /^3 .*doesn't have the line of --head/],
])('audit verify accepts an intact log and detects tampering (case %#)', async (lines, words) =>
  expect(await run(lines, 'audit', 'verify', ...HEAD)).toMatch(words),
)

it('`drover audit verify` checks the log against the hashes that hosts recorded, back to --since', async () => {
  const heads = chain().map(({ seq, digest }) => ({ seq, digest, at: FAKE_CLOCK_START - 2 * 86_400_000 }))
  site.witnesses = [
    { host: 'node-1', heads },
    { host: 'node-2', heads: null },
  ]
  expect(await run(chain(), 'audit', 'verify')).toMatch(/^0 .*recorded by node-1. node-2 didn't answer/)
  for (const lines of [chain().slice(0, 3), chain('anna'), []])
    expect(await run(lines, 'audit', 'verify')).toMatch(
      /^3 .*the line 4 that node-1 recorded at 20.*--since/s,
    )
  expect(await run(chain('anna'), 'audit', 'verify', '--since', '1d')).toMatch(
    /^0 .*No connected host has a record of it from that time, so truncation can't be detected/,
  )
})

it("`drover audit verify` accepts an export that doesn't start at the first entry", async () => {
  const folder = mkdtempSync(`${tmpdir()}/drover-audit-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(`${folder}/log`, (await run(chain().slice(1), 'audit', 'export', '--since', '7d')).slice(2))
  expect(await run([], 'audit', 'verify', `${folder}/log`)).toMatch(/^0 Lines 2 to 4 are intact/)
})

it('`drover get audit` lists each request once, including one that has no outcome yet', async () => {
  expect(await run(chain().slice(0, 3), 'get', 'audit')).toMatch(
    /OUTCOME\n.*ben .*removed the host node-1 +done\n.*no outcome yet\n$/,
  )
})
