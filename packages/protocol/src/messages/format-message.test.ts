import { fillTemplate } from './fill-template.ts'
import { expect, it } from 'vitest'
import { formatMessage } from './format-message.ts'

it.each([
  ['{n|failure}', 1, '1 failure'],
  ['{n|more failure}', 0, '0 more failures'],
  ['{n|failure}', '1 to 2', '1 to 2 failures'],
  ['{n/1000} ms', 24_124, '24 ms'],
  ['{n/1000} ms', '12600 to 24124', '13 to 24 ms'],
  ['{n/duration}', 1_200, '20 min'],
  ['{n/ms}', -86_400_000, '24 h'],
  ['{n/duration}', '40 to 600', '40 s to 10 min'],
  ['{ ports: [{n}] } {other/1000}', 443, '{ ports: [443] } ?'],
])('fillTemplate renders the template %s with the value %s as "%s"', (template, n, expected) =>
  expect(fillTemplate(template, { n })).toBe(expected),
)

it('a stored message whose code no longer exists prints its code and arguments', () =>
  expect(formatMessage({ code: 'finding.traefik-crds', args: { hosts: 'one' } })).toBe(
    'finding.traefik-crds (hosts: one)',
  ))
