{
  mode: "merge",
  hasTls: true,
  events: [
    { do: "join", site: "a" },
    { do: "join", site: "b" },
    { do: "join", site: "c" },
    { do: "disconnect", site: "b" },
    { do: "edit", site: "c", rule: 2 },
    { do: "edit", site: "c", port: 9900 },
    { do: "edit", site: "a", rule: 1 },
    { do: "leave", site: "a" },
    { do: "join", site: "a", rule: 1 },
    { do: "join", site: "b", host: "new" },
  ],
}
