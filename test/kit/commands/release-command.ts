import type { ScenarioCommand } from './command.ts'

/**
 * Sets the k3s version that a release channel (`stable`, `latest`, `v1.36`) resolves to. `none` makes the
 * lookup fail.
 */
export const setReleaseChannelCommand: ScenarioCommand = {
  name: 'release',
  example: 'release stable v1.36.2+k3s1',
  run: (harness, { words: [word = '', version = 'none'] }) => {
    if (version === 'none') harness.releases.delete(word)
    else harness.releases.set(word, version)
    return ''
  },
}
