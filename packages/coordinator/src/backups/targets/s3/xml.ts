// S3's responses are flat and have no CDATA, so these few lines replace an XML parser.
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** Returns the contents of all elements with this name. */
export const elementsOf = (xml: string, name: string): readonly string[] =>
  xml
    .split(`<${name}>`)
    .slice(1)
    .map((rest) => rest.split(`</${name}>`, 1).join(''))

/** Returns the text of the first element with this name, or an empty string. */
export const textOf = (xml: string, name: string): string =>
  (elementsOf(xml, name)[0] ?? '').replaceAll(/&(#x[\da-f]{1,5}|#\d{1,6}|\w+);/gi, (all, entity: string) =>
    entity.startsWith('#') ? String.fromCodePoint(Number(`0${entity.slice(1)}`)) : (ENTITIES[entity] ?? all),
  )

export const escapeXml = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
