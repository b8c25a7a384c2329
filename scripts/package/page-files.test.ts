import { gzipSync } from 'node:zlib'
import { MESSAGES } from '@drover/protocol'
import { expect, it } from 'vitest'
import { buildPageFiles } from './page-files.ts'

const all = await buildPageFiles()
const document = Buffer.from(all.get('index.html') ?? []).toString()
const isInFirstVisit = (name: string): boolean => name === 'index.html' || document.includes(`/page/${name}"`)
const files = [...all].flatMap(([name, bytes]) => (isInFirstVisit(name) ? Buffer.from(bytes) : []))

it('the files of a first visit total at most 62 kB gzipped, and import no other file statically', () => {
  expect(files.reduce((sum, bytes) => sum + gzipSync(bytes, { level: 9 }).length, 0)).toBeLessThanOrEqual(
    62_000,
  )
  const imported = files.join('').match(/(?<=(?:from|import)"\.\/)[^"]*/g) ?? []
  expect(imported.filter((name) => !isInFirstVisit(name))).toEqual([])
})

it.each([
  'hosts.each',
  'hosts.own-address',
  'risk.restart',
  'risk.restore',
  'risk.delete',
  'step.k3s.restart.agent',
  'step.firewall.stage.each',
  'step.node.drain',
])('the web page has the template of %s, which it composes itself', (code) => {
  expect(files.join('').includes(`"${code}":${JSON.stringify(MESSAGES[code])}`)).toBe(true)
})
