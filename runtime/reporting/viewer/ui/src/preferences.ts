// Remembers the user's preferences, such as the theme. They are cookies because
// localStorage is per port, and the viewer's port changes with every start.

const year = 365 * 24 * 3600;

export function savePreference(name: string, value: string): void {
  document.cookie = `caps_${name}=${value}; max-age=${year}; samesite=strict`;
}

export function loadPreference(name: string): string | undefined {
  const start = `caps_${name}=`;
  return document.cookie
    .split("; ")
    .find((cookie) => cookie.startsWith(start))
    ?.slice(start.length);
}
