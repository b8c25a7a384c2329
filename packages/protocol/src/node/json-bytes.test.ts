import * as z from 'zod'
import { expect, it } from 'vitest'
import { encodeJsonBytes, parseJsonBytesAs } from './json-bytes.ts'

const cut = 'k3s said 🙂'.slice(0, -1)

it('encodeJsonBytes writes valid JSON for a string truncated in the middle of a surrogate pair', () => {
  const schema = z.strictObject({ message: z.string(), list: z.array(z.string()) })
  expect(parseJsonBytesAs(schema, encodeJsonBytes({ message: cut, list: ['🙂', 'C:\\ud800', cut] }))).toEqual(
    {
      ok: true,
      value: { message: 'k3s said \ufffd', list: ['🙂', 'C:\\ud800', 'k3s said \ufffd'] },
    },
  )
})
