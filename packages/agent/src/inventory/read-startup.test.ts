import { filesInMemory } from '@drover/test/kit/builders/files-in-memory.ts'
import { expect, it } from 'vitest'
import { DROVER_FILE_HEADER, renderK3sUnit } from '../core/k3s/install/unit.ts'
import { readAdoptionImpact } from './read-existing-k3s.ts'

const UNIT = '/etc/systemd/system/k3s.service'
const DROP_IN = `${UNIT}.d/override.conf`
const CONFIG = '/etc/rancher/k3s/config.yaml'
const RUNNING = { disable: ['traefik'] }

const unit = (lines: string): Record<string, string> => ({
  [UNIT]: `${renderK3sUnit('server').replace(DROVER_FILE_HEADER, '')}[Service]\n${lines}\n`,
})
const command = (words: string): string => `ExecStart=\nExecStart=${words}`

it.each<[string, Readonly<Record<string, string>>, object]>([
  ['nothing for a plain installation', { [CONFIG]: 'disable: traefik # no ingress\n' }, {}],
  [
    'a value that was edited since the start',
    { [CONFIG]: 'disable: [servicelb]\n' },
    { pending: ['disable'] },
  ],
  ['a misspelled key', { [CONFIG]: 'tls_san: a\n' }, { pending: ['tls_san'] }],
  [
    'a key with YAML that it cannot read',
    { [CONFIG]: 'disable: &a [x]\nlog: |\n  a\n' },
    { pending: ['log'] },
  ],
  [
    'the config file that the command names',
    {
      ...unit(command('/usr/local/bin/k3s server -c /srv/k3s.yaml')),
      [CONFIG]: 'log: a',
      '/srv/k3s.yaml': 'v: 2',
    },
    { pending: ['config', 'v'] },
  ],
  [
    'flags behind a stray word',
    unit(command('/usr/local/bin/k3s server --disable traefik servicelb --docker')),
    { pending: ['docker'] },
  ],
  [
    'flags from variables in the command',
    unit(
      `Environment="OPTS=--disable traefik" L=a\n${command('/usr/local/bin/k3s server $OPTS --log=${L}${NO}$$ $NO')}`,
    ),
    { pending: ['log'] },
  ],
  [
    "no loss of directives and variables that Drover's unit lacks",
    {
      ...unit('After=tailscaled.service\nEnvironment=GOGC=50 K3S_TOKEN=x\nEnvironmentFile=/etc/proxy'),
      '/etc/proxy': '# mine\nHTTP_PROXY="http://proxy"\n',
    },
    { pending: ['token'] },
  ],
  [
    "the variables of a file that has k3s's own too",
    { ...unit('EnvironmentFile=/etc/mine'), '/etc/mine': 'GOGC=50\nK3S_TOKEN=x\n' },
    { pending: ['token'], serviceLosses: ['$GOGC'] },
  ],
  ['a wrapper around k3s', unit(command('/bin/sh -c "k3s server"')), { serviceLosses: ['ExecStart'] }],
  [
    'nothing for what stays in effect',
    {
      [DROP_IN]: 'Environment=GOGC=50\nNice=1\n',
      [`${UNIT}.env`]: "NO_PROXY='a'\n",
      '/etc/default/k3s': 'A=1',
    },
    {},
  ],
  [
    'flags in a drop-in',
    { [DROP_IN]: command('/usr/local/bin/k3s server \\\n# off\n  --disable=traefik') },
    { serviceOverrides: { ExecStart: DROP_IN } },
  ],
  ['nothing for a drop-in with the plain command', { [DROP_IN]: command('/usr/local/bin/k3s server') }, {}],
  [
    "a variable that would hide Drover's config file",
    { '/etc/default/k3s': 'K3S_CONFIG_FILE=/srv/k3s.yaml' },
    { pending: ['config'], serviceOverrides: { K3S_CONFIG_FILE: '/etc/default/k3s' } },
  ],
])(
  'before Drover adopts an existing k3s, checking its unit and config reports %s',
  async (_what, files, expected) => {
    expect(await readAdoptionImpact(filesInMemory({ ...unit(''), ...files }), 'server', RUNNING)).toEqual(
      expected,
    )
  },
)
