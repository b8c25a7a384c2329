/** A parsed page URL: the screen and its parameters. */
export type PageLocation = {
  readonly screen: keyof typeof SCREEN_PATHS | 'unknown'
  readonly cluster: string
  readonly name: string
  readonly query: URLSearchParams
}

const SCREEN_PATHS = {
  fleet: /^\/$/,
  cluster: /^\/c\/(?<cluster>[\w-]+)\/?$/,
  plan: /^\/c\/(?<cluster>[\w-]+)\/plan\/(?<name>fc-[a-z2-7]{16})$/,
  snapshots: /^\/c\/(?<cluster>[\w-]+)\/snapshots$/,
  ports: /^\/c\/(?<cluster>[\w-]+)\/ports$/,
  spec: /^\/c\/(?<cluster>[\w-]+)\/spec$/,
  kubeconfig: /^\/c\/(?<cluster>[\w-]+)\/kubeconfig$/,
  upgrade: /^\/c\/(?<cluster>[\w-]+)\/upgrade$/,
  host: /^\/h\/(?<name>[\w.-]+)$/,
  hosts: /^\/hosts$/,
  rollouts: /^\/rollouts$/,
  rollout: /^\/rollouts\/(?<name>ro-[a-z2-7]{16})$/,
  templates: /^\/templates$/,
  template: /^\/templates\/(?<name>[a-z0-9-]+)$/,
  log: /^\/log$/,
  add: /^\/add$/,
  new: /^\/new$/,
  tokens: /^\/tokens$/,
  alerts: /^\/alerts$/,
  phone: /^\/phone$/,
  'sign-in': /^\/sign-in$/,
} as const

export const parsePageUrl = (url: string): PageLocation => {
  const [path = '', search = ''] = url.split('?')
  const query = new URLSearchParams(search)
  for (const [screen, form] of Object.entries(SCREEN_PATHS)) {
    const found = form.exec(path)
    const { cluster = '', name = '' } = found?.groups ?? {}
    if (found !== null) return { screen: screen as PageLocation['screen'], cluster, name, query }
  }
  return { screen: 'unknown', cluster: '', name: '', query }
}

/** Returns the URL with one query parameter set, or removed if `value` is null. */
export const withQuery = (url: string, key: string, value: string | null): string => {
  const [path = ''] = url.split('?')
  const { query } = parsePageUrl(url)
  if (value === null) query.delete(key)
  else query.set(key, value)
  return query.size === 0 ? path : `${path}?${query.toString()}`
}
