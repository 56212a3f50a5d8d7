//! The derive macro of the crate ledger. It reads only names and attributes, and leaves the types to the compiler. So
//! it needs no parser, and Ledger still builds without a registry.

use proc_macro::{Delimiter, TokenStream, TokenTree};

type Result<T> = std::result::Result<T, String>;

/// Implements `Row` for a `#[repr(C)]` struct that begins with `seq: u64` and `ts: i64`.
///
/// A field's kind follows from its type. The attributes are:
///
/// - `#[ledger(unit = "us")]` on the struct: the unit of its times, by default "ns";
/// - `#[ledger(scale = 2)]`: the field counts hundredths;
/// - `#[ledger(dict)]`: it holds symbols;
/// - `#[ledger(name = "type")]`: it has another name in the stream.
#[proc_macro_derive(Row, attributes(ledger))]
pub fn derive_row(item: TokenStream) -> TokenStream {
    let code = implement(&flatten(item)).unwrap_or_else(|message| format!("::std::compile_error!({message:?});"));
    code.parse().expect("the generated code has balanced tokens")
}

fn implement(item: &[TokenTree]) -> Result<String> {
    let (name, body) = match item {
        [.., keyword, TokenTree::Ident(name), TokenTree::Group(body)]
            if is(keyword, "struct") && body.delimiter() == Delimiter::Brace =>
        {
            (raw(&name.to_string()), flatten(body.stream()))
        }
        _ => return Err("a Row is a struct with named fields, and without parameters".into()),
    };
    if !arguments(item, "repr").iter().any(|(word, _)| word == "C") {
        return Err("a Row needs #[repr(C)]".into());
    }
    let unit = match &arguments(item, "ledger")[..] {
        [] => "\"ns\"".into(),
        [(key, Some(unit))] if key == "unit" => unit.clone(),
        _ => return Err("a struct takes only #[ledger(unit = \"...\")]".into()),
    };
    let (mut members, mut fields) = (String::new(), String::new());
    for field in split(&body) {
        let Some([member, _]) = field.windows(2).find(|pair| is(&pair[1], ":")) else {
            return Err("a field of a Row is an integer, an Id, a Uuid or a Side".into());
        };
        let member = member.to_string();
        members += &format!("{}: _,", raw(&member));
        fields += &describe(&member, field)?;
    }
    // Field::derived takes only types for which any bytes are valid. The pattern proves that there is no other field,
    // even if a later macro changes the struct.
    Ok(format!(
        "unsafe impl ::ledger::Row for {name} {{
            const UNIT: &'static str = {unit};
            const FIELDS: &'static [::ledger::Field] = &[{fields}];
        }}
        const _: fn({name}) = |{name} {{ {members} }}| ();"
    ))
}

fn describe(member: &str, field: &[TokenTree]) -> Result<String> {
    let (mut name, mut suffix) = (None, None);
    for (key, value) in arguments(field, "ledger") {
        let earlier = match (key.as_str(), value) {
            ("name", Some(text)) => name.replace(text),
            ("scale", Some(digits)) if digits.parse::<u8>().is_ok() => suffix.replace(format!(":{digits}")),
            ("dict", None) => suffix.replace(":dict".into()),
            _ => return Err(format!("{member}: a field takes name = \"...\", scale = N and dict")),
        };
        if earlier.is_some() {
            return Err(format!("{member}: a field has one name, and either one scale or dict"));
        }
    }
    let name = name.unwrap_or_else(|| format!("{:?}", member.trim_start_matches("r#")));
    let suffix = suffix.unwrap_or_default();
    let member = raw(member);
    let offset = format!("::std::mem::offset_of!(Self, {member})");
    Ok(format!("::ledger::Field::derived({name}, {suffix:?}, {offset}, |row: &Self| &row.{member}),"))
}

/// Generated code has this crate's edition, which reserves words that an earlier one allows as names, such as `gen`.
fn raw(identifier: &str) -> String {
    format!("r#{}", identifier.trim_start_matches("r#"))
}

/// Returns each `key` and `key = value` in the attributes of a name.
fn arguments(tokens: &[TokenTree], name: &str) -> Vec<(String, Option<String>)> {
    let mut found = Vec::new();
    for pair in tokens.windows(2).filter(|pair| is(&pair[0], "#")) {
        let TokenTree::Group(attribute) = &pair[1] else { continue };
        match &flatten(attribute.stream())[..] {
            [path, TokenTree::Group(list)] if is(path, name) => {
                found.extend(split(&flatten(list.stream())).map(argument));
            }
            [path, ..] if is(path, name) => found.push(argument(&[])),
            _ => {}
        }
    }
    found
}

/// A malformed argument has the empty key, which every caller refuses.
fn argument(tokens: &[TokenTree]) -> (String, Option<String>) {
    match tokens {
        [key] => (key.to_string(), None),
        [key, sign, value] if is(sign, "=") => (key.to_string(), Some(value.to_string())),
        _ => (String::new(), None),
    }
}

fn split(tokens: &[TokenTree]) -> impl Iterator<Item = &[TokenTree]> {
    tokens.split(|token| is(token, ",")).filter(|part| !part.is_empty())
}

/// Opens the invisible groups in which a macro passes its arguments on.
fn flatten(tokens: TokenStream) -> Vec<TokenTree> {
    let open = |token| match token {
        TokenTree::Group(group) if group.delimiter() == Delimiter::None => flatten(group.stream()),
        other => vec![other],
    };
    tokens.into_iter().flat_map(open).collect()
}

fn is(token: &TokenTree, text: &str) -> bool {
    token.to_string() == text
}
