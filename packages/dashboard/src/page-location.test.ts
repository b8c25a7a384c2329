import { expect, it } from 'vitest'
import { parsePageUrl, withQuery } from './page-location.ts'

it.each([
  ['/', 'fleet  '],
  ['/c/home?if=node-1', 'cluster home '],
  [`/c/home/plan/fc-${'a'.repeat(16)}`, `plan home fc-${'a'.repeat(16)}`],
  ['/h/node-1', 'host  node-1'],
  ['/c/home/plan/../../x', 'unknown  '],
  ['/h/<b>', 'unknown  '],
])('parsePageUrl maps %s to its screen and parameters', (url, read) => {
  const { screen, cluster, name } = parsePageUrl(url)
  expect(`${screen} ${cluster} ${name}`).toBe(read)
})

it("withQuery sets a URL's query parameter, or removes it when the value is null", () => {
  expect([withQuery('/log?cluster=a', 'by', 'both'), withQuery('/c/a?if=b', 'if', null)]).toEqual([
    '/log?cluster=a&by=both',
    '/c/a',
  ])
})
