import { describe, expect, it } from 'vitest'
import { toBase64Url } from './bytes.ts'
import { signingKeyFromSeed, toVerifyKey } from './sign.ts'
import { latestCoordinatorIdentity, type PinnedIdentity, signKeyRotationRecord } from './succession.ts'

const [first, second, stranger] = [1, 2, 3].map((byte) =>
  signingKeyFromSeed(new Uint8Array(32).fill(byte)),
) as [
  ReturnType<typeof signingKeyFromSeed>,
  ReturnType<typeof signingKeyFromSeed>,
  ReturnType<typeof signingKeyFromSeed>,
]
const pin = (letter: string): string => `sha256//${letter.repeat(43)}=`
const known = toVerifyKey(first.publicKey)
if (known === null) throw new Error('no key')
const install: PinnedIdentity = { key: known, pin: pin('A'), serial: 0 }
type By = { readonly by?: typeof first; readonly key?: typeof first }
const signedRecord = (serial: number, letter: string, { by = first, key }: By = {}): string =>
  signKeyRotationRecord({ serial, key: toBase64Url((key ?? by).publicKey), pin: pin(letter) }, by)
const after = (...chain: readonly string[]): readonly [string, number] => {
  const { pin: now, serial } = latestCoordinatorIdentity(install, chain)
  return [now, serial]
}

describe("following the coordinator's key rotation records", () => {
  it("a client trusts the certificate pin from the coordinator's newest key rotation record", () =>
    expect(after(signedRecord(1, 'B'), signedRecord(2, 'C'))).toEqual([pin('C'), 2]))

  it('a client ignores key rotation records that are signed by another key, outdated or malformed', () => {
    expect(after(signedRecord(1, 'B', { by: stranger }))).toEqual([pin('A'), 0])
    expect(after(signedRecord(2, 'C'), signedRecord(1, 'B'))).toEqual([pin('C'), 2])
    expect(after('x', '', signedRecord(1, 'B').slice(0, -4))).toEqual([pin('A'), 0])
    expect(latestCoordinatorIdentity(install, [])).toBe(install)
  })

  it("after the coordinator's key changes, later rotation records must be signed with the new key", () => {
    const change = signedRecord(2, 'B', { key: second })
    expect(after(change, signedRecord(3, 'C', { by: second }))).toEqual([pin('C'), 3])
    expect(after(change, signedRecord(3, 'C'))).toEqual([pin('B'), 2])
    expect(after(signedRecord(3, 'C', { by: second }))).toEqual([pin('A'), 0])
  })
})
