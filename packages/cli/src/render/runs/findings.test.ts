import { createMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { findingRows } from './findings.ts'

type Finding = Parameters<typeof findingRows>[0][number]

const finding = (
  level: Finding['level'],
  message: ReturnType<typeof createMessage>,
  host = 'one',
): Finding => ({
  level,
  said: message as Finding['said'],
  on: [host],
})
const port = (host: string): Finding =>
  finding('fatal', createMessage('finding.used-port', { host, port: 'tcp/6443 (nginx)' }), host)
const memory = (host: string): Finding =>
  finding('note', createMessage('finding.memory', { host, have: 256, role: 'agent', need: 512 }), host)

it('findingRows prints the suggested fix below an error', () => {
  expect(findingRows([port('one')])).toEqual([
    ['ERROR', 'tcp/6443 (nginx) is already in use on one; k3s needs it'],
    ['', 'next: stop what is listening there, or choose another host'],
  ])
})

it('findingRows sorts errors after warnings and infos, and groups similar ones', () => {
  const toEtcd = finding('note', createMessage('finding.to-etcd', { cluster: 'home', host: 'one' }))
  const rows = findingRows([port('one'), toEtcd, memory('one'), port('two')], true)
  expect(rows.map(([level, text]) => `${level} ${text.slice(0, 40)}`)).toEqual([
    'info one has 256 MB of memory; for the role a',
    'WARNING home moves from SQLite to etcd: its API ',
    ' next: apply when you can do without the ',
    'ERROR one, two: tcp/6443 (nginx) is already in',
    ' next: stop what is listening there, or c',
  ])
})

it('a warning on several hosts shows the fix for the first host and says that it applies to the others', () => {
  const pending = (host: string): Finding =>
    finding('asks', createMessage('finding.not-active', { host, state: 'pending' }), host)
  expect(findingRows([pending('two'), pending('one')]).at(-1)).toEqual([
    '',
    "next: if it's pending, approve it with drover approve host two; likewise for the others",
  ])
})

it.each([true, false])(
  'a note that names a command keeps it, and has no next step (brief: %s)',
  (isBrief) => {
    const note = finding('note', createMessage('finding.volumes-not-in-snapshot', { cluster: 'home' }))
    expect(findingRows([note], isBrief)).toEqual([
      ['info', expect.stringContaining('drover volume restore home --lost')],
    ])
  },
)
