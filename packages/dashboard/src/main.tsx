// Entry point of the web page. The sign-in secret is removed from the address bar before anything else runs.
import { render } from 'preact'
import { announceHeadline } from './announce.ts'
import { App } from './app.tsx'
import { connect } from './live/session.ts'
import { createStore } from './live/store.ts'
import { THEME_STORAGE_KEY } from './parts/nav-bar.tsx'

const currentUrl = (): string => location.pathname + location.search
const link = location.hash.startsWith('#drvs1_') ? location.hash.slice(1) : ''
if (link !== '') history.replaceState(null, '', currentUrl())

document.documentElement.dataset['theme'] = localStorage.getItem(THEME_STORAGE_KEY) ?? ''
const [root = document.body, liveRegion = document.body] = document.querySelectorAll('#page, #voice')
const store = createStore(currentUrl())
const onNewScreen = announceHeadline(root, liveRegion)

const syncUrl = (): void => {
  if (store.get().url.split('?')[0] !== location.pathname) onNewScreen()
  store.set({ url: currentUrl(), sessionError: '' })
}

const navigateTo = (url: string, isSame = false): void => {
  const isOther = url.split('?')[0] !== location.pathname
  history[isSame ? 'replaceState' : 'pushState'](null, '', url)
  if (isOther) scrollTo(0, 0)
  syncUrl()
}

addEventListener('popstate', syncUrl)
addEventListener('hashchange', () => location.hash.startsWith('#drvs1_') && location.reload())
addEventListener('click', (event) => {
  const path = (event.target as Element).closest('a')?.getAttribute('href') ?? ''
  if (!path.startsWith('/') || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return
  event.preventDefault()
  navigateTo(path)
})

// Starts the page in a microtask. If an API request is made from top-level code while DevTools is open,
// Chromium re-parses the whole script to find the caller.
queueMicrotask(() => {
  const connection = connect(store, link, (url) => {
    history.replaceState(null, '', url)
    store.set({ url })
  })
  render(<App store={store} connection={connection} go={navigateTo} />, root)
})
