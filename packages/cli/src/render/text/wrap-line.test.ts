import { expect, it } from 'vitest'
import { wrapLine } from './wrap-line.ts'

const WAIT =
  '  WAIT node-1: carries out k3s.config, 17 s, ends when its Drover agent reports the result and its new state, gives up at 3 min'

it('wrapLine wraps at spaces and loses no word', () => {
  for (const width of [20, 39, 79, 100]) {
    const rows = wrapLine(WAIT, width)
    expect(Math.max(...rows.map((row) => row.length))).toBeLessThanOrEqual(width)
    expect(rows.join(' ').split(/ +/).filter(Boolean)).toEqual(WAIT.trim().split(/ +/))
  }
  expect(wrapLine(WAIT, 79)).toHaveLength(2)
  expect(wrapLine(WAIT, 200)).toEqual([WAIT])
  expect(wrapLine('', 20)).toEqual([''])
})

it('wrapLine splits a word that is longer than the row', () => {
  expect(wrapLine('x'.repeat(45), 20)).toEqual([
    'x'.repeat(20),
    `    ${'x'.repeat(16)}`,
    `    ${'x'.repeat(9)}`,
  ])
})

it.each([
  [
    'To fix it, free some space, then run `drover restore home --latest --yes`.',
    'drover restore home --latest --yes',
  ],
  [
    'On the host, run `sudo systemctl restart systemd-timesyncd` and wait.',
    'sudo systemctl restart systemd-timesyncd',
  ],
  ['next: run drover rotate certificates home; it restarts k3s', 'drover rotate certificates home'],
])('wrapLine never breaks the command in %j', (line, command) => {
  for (let width = 20; width < line.length; width += 1)
    expect(wrapLine(line, width)).toContainEqual(expect.stringContaining(command))
})
