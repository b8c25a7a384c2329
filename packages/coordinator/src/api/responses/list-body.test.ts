import { EventEmitter } from 'node:events'
import { expect, it } from 'vitest'
import { buildJsonArrayBody } from './list-body.ts'

const itemsOf = (count: number, text = 'ä'): string[] =>
  Array.from({ length: count }, (_, id) => JSON.stringify({ id, text: text.repeat(1000) }))

it.each([0, 1, 20, 33, 100, 999])('%i serialised items are joined into a valid JSON array', (count) => {
  const items = itemsOf(count, '€')
  expect(buildJsonArrayBody(items, new EventEmitter()).toString()).toBe(`[${items.join(',')}]`)
})

it("a long list's pooled buffer is reused only after its response has finished", () => {
  const first = new EventEmitter()
  const second = new EventEmitter()
  const one = itemsOf(100, 'a')
  const other = itemsOf(90, 'b')
  const gone = buildJsonArrayBody(one, first)
  const beside = buildJsonArrayBody(other, second)
  expect(gone.toString()).toBe(`[${one.join(',')}]`)
  first.emit('finish')
  const next = buildJsonArrayBody(other, new EventEmitter())
  expect(next.toString()).toBe(`[${other.join(',')}]`)
  expect(gone.toString().startsWith(next.toString())).toBe(true)
  expect(beside.toString()).toBe(`[${other.join(',')}]`)
})
