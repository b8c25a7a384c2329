import { describe, expect, it } from 'vitest'
import { decodeText } from './decode-text.ts'

const TEXT = 'cluster: home # für zwei\n'
const swapped = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16()

describe('decodeText', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with its mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['UTF-16 of Windows PowerShell', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
    ['UTF-16, the other byte first', swapped(`\uFEFF${TEXT}`)],
    ['UTF-16 without its mark', Buffer.from(TEXT, 'utf16le')],
    ['the same, the other byte first', swapped(TEXT)],
    ['Latin-1', Buffer.from(TEXT, 'latin1')],
  ])('decodeText detects the encoding and decodes %s', (_name, bytes) => expect(decodeText(bytes)).toBe(TEXT))

  it("decodeText falls back to Windows-1252 for bytes that aren't valid UTF-8 or UTF-16", () => {
    expect(decodeText(Buffer.from([0x93, 0x61, 0x94]))).toBe('“a”')
    expect(decodeText(Buffer.from([0xff, 0xfe, 0x61]))).toBe('ÿþa')
    expect(decodeText(new Uint8Array())).toBe('')
  })
})
