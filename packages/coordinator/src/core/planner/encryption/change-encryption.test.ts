import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { withEncryptionOfSnapshot } from './change-encryption.ts'

const plain = buildSpec({ options: { debug: true } })
const { resolved } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })], spec: plain })

it('a restore sets secrets-encryption as it was when the snapshot was taken', () => {
  const on = withEncryptionOfSnapshot({ spec: plain, resolved }, true)
  expect(on).toMatchObject({
    spec: { serverOptions: { 'secrets-encryption': true } },
    resolved: { rotated: { encryption: 1 } },
  })
  expect(withEncryptionOfSnapshot(on, true).findings).toEqual([])
  const off = withEncryptionOfSnapshot(on, false)
  expect([off.spec, off.resolved]).toEqual([plain, { ...resolved, rotated: { encryption: 0 } }])
  expect(off.findings.map(({ said }) => said.code)).toEqual(['finding.encryption.restored-off'])
})
