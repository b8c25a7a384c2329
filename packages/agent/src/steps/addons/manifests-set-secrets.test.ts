import { appendFileSync, readFileSync } from 'node:fs'
import { manifestPath, textDigest, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { SECRET_MANIFEST } from '@drover/test/contracts/step/manifest-cases.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { readFacts } from '../../facts/read-facts.ts'
import { readManifestFile } from '../../host/read/manifests.ts'

const fresh = createPreparedHostFactory()
const VALUE = 'it\'s "planted"\n$& é'
const params = {
  cluster: 'home',
  files: [{ name: 'db', sha256: textDigest(SECRET_MANIFEST), secrets: ['db'] }],
  secrets: { db: 3 },
}
const order = { ...orderForCase('manifests.set'), params } as unknown as TypedOrder

const install = async (): Promise<string> => {
  const root = await fresh('manifests.set')
  const end = await executeStepOnFakeHost({ root, order, secrets: { 'named:db': VALUE } })
  expect(end).toMatchObject({ type: 'DONE' })
  return root
}

it('puts a named secret into a manifest, and reports the manifest without it', async () => {
  const root = await install()
  const path = `${root}${manifestPath('db')}`
  expect(readFileSync(path, 'utf8')).toContain(`\n  password: ${JSON.stringify(VALUE)}\n`)
  expect(await readManifestFile(fakeHostAt(root), 'db')).toEqual({
    name: 'db',
    text: SECRET_MANIFEST,
    sha256: textDigest(SECRET_MANIFEST),
    checksum: textDigest(readFileSync(path, 'utf8')),
    secrets: { db: 3 },
  })
  appendFileSync(path, '# edited\n')
  expect(await readManifestFile(fakeHostAt(root), 'db')).toMatchObject({ text: '', sha256: textDigest('') })
})

it("masks a named secret in the facts when k3s's message quotes it", async () => {
  const said = `Invalid value: ${JSON.stringify(VALUE)}`
  const manifests = { db: { sha256: 'a'.repeat(64), changed: false, applied: false, ready: false, said } }
  const { facts } = await readFacts({
    host: fakeHostAt(await install()),
    cluster: async () => null,
    readers: { manifests: async () => manifests },
  })
  expect(facts.manifests['db']?.said).toBe('Invalid value: "[secret]"')
})
