import { expect, it } from 'vitest'
import { withHostFirst } from './ssh.ts'

it.each([
  ['box -t top', 'box -t top'],
  ['-t -p22 box top -b', 'box -t -p22 top -b'],
  ['-NL 8080:localhost:80 root@box', 'root@box -NL 8080:localhost:80'],
  ['-oBatchMode=no box', 'box -oBatchMode=no'],
])('finds the host in: %s', (typed, sorted) => expect(withHostFirst(typed.split(' ')).join(' ')).toBe(sorted))

it('refuses options without a host', () =>
  expect(() => withHostFirst(['-L', 'box'])).toThrow('the host is missing'))
