import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { helloFactsSchema } from '@drover/protocol/wire'
import { expect, it } from 'vitest'
import { createHelloFactsReader, sanitizeHostname } from './hello-facts.ts'

it("the handshake's HELLO data is valid and has SHA-256 hashes of the agent bundle and policy file", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-hello-'))
  try {
    const bundle = join(folder, 'agent.cjs')
    writeFileSync(bundle, 'x'.repeat(200_000))
    const hello = createHelloFactsReader({
      version: '1.0.0',
      bundle,
      policy: join(folder, 'policy.json'),
      boot: { bootId: 'aaaa-1', count: 2 },
      journalHead: async () => ({ count: 3, hash: null }),
      maxEpochSeen: async () => 4,
    })
    const facts = await hello()
    expect(helloFactsSchema.parse(facts)).toEqual(facts)
    expect(facts).toMatchObject({
      bundleSha256: createHash('sha256').update('x'.repeat(200_000)).digest('hex'),
      policyDigest: null,
      bootCount: 2,
      maxEpochSeen: 4,
    })
    writeFileSync(join(folder, 'policy.json'), '{}')
    expect((await hello()).policyDigest).toBe(createHash('sha256').update('{}').digest('hex'))
  } finally {
    rmSync(folder, { recursive: true })
  }
})

it.each([
  ['node-1.example.com', 'node-1.example.com'],
  ['my_host', 'my-host'],
  ['(none)', 'none'],
  ['---', 'host'],
  ['', 'host'],
])('sanitizes hostname %j to %j', (name, expected) => {
  expect(sanitizeHostname(name)).toBe(expected)
})
