import type { Component } from './components.ts'

export const NOTICES_FILE = 'THIRD-PARTY-NOTICES.txt'

const RULE = '='.repeat(78)

/** Formats the licence notices. Components that have the same text share a section. */
export const formatNotices = (components: readonly Component[]): string => {
  const sections = [...Map.groupBy(components, ({ notice }) => notice.trim())].map(([notice, group]) =>
    [
      RULE,
      ...group.map(({ name, version, license }) => `${name} ${version} (${license})`),
      RULE,
      '',
      notice,
    ].join('\n'),
  )
  const intro = "Drover includes the following software. Drover's own licence is in the file LICENSE."
  return `${[intro, ...sections].join('\n\n')}\n`
}
