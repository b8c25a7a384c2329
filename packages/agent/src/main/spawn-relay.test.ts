import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createRelayLauncher, type RelayRequest } from './spawn-relay.ts'

/** It answers with its process ID, and exits without an answer for the request `crash`. */
const CHILD = `require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { id } = JSON.parse(line)
  if (id === 'crash') process.exit(1)
  console.log(JSON.stringify({ re: id, failure: { kind: 'closed', message: String(process.pid) } }))
})`

it('streams share one child process, whose crash fails the waiting ones and starts another', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-relay-'))
  writeFileSync(join(folder, 'child.cjs'), CHILD)
  const relay = createRelayLauncher(join(folder, 'child.cjs'))
  onTestFinished(() => {
    relay.stop()
    rmSync(folder, { recursive: true })
  })
  const open = async (id: string) => (await relay.open({ id } as RelayRequest)).failure?.message
  const [first, second] = await Promise.all([open('a'), open('b')])
  expect(second).toBe(first)
  expect(await open('crash')).toBe('its relay process has ended')
  expect(await open('c')).toMatch(new RegExp(`^(?!${String(first)}$)\\d+$`))
})
