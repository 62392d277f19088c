"use strict";(()=>{var Ze,R,wn,Ro,se,vn,kn,Sn,Ft,Ge,Re,Mn,zt,It,Dt,$o,Ye={},Je=[],No=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,et=Array.isArray;function re(e,t){
for(var n in t)e[n]=t[n];return e}function Ot(e){e&&e.parentNode&&e.parentNode.removeChild(e)}function Lo(e,t,n){var r,o,i,s={};for(i in t)i=="key"?r=t[i]:i=="r\
ef"?o=t[i]:s[i]=t[i];if(arguments.length>2&&(s.children=arguments.length>3?Ze.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(i in e.defaultProps)
s[i]===void 0&&(s[i]=e.defaultProps[i]);return Ke(e,s,r,o,null)}function Ke(e,t,n,r,o){var i={type:e,props:t,key:n,ref:r,__k:null,__:null,__b:0,__e:null,__c:null,
constructor:void 0,__v:o??++wn,__i:-1,__u:0};return o==null&&R.vnode!=null&&R.vnode(i),i}function F(e){return e.children}function Xe(e,t){this.props=e,this.context=t}function pe(e,t){if(t==null)return e.__?pe(e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)
if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="function"?pe(e):null}function Ao(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,r=[],o=[],i=re({},
t);i.__v=t.__v+1,R.vnode&&R.vnode(i),Ht(e.__P,i,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,r,n??pe(t),!!(32&t.__u),o),i.__v=t.__v,i.__.__k[i.__i]=i,Rn(r,i,o),
t.__e=t.__=null,i.__e!=n&&Cn(i)}}function Cn(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.
__e=e.__c.base=t.__e}),Cn(e)}function yn(e){(!e.__d&&(e.__d=!0)&&se.push(e)&&!Qe.__r++||vn!=R.debounceRendering)&&((vn=R.debounceRendering)||kn)(Qe)}function Qe(){
try{for(var e,t=1;se.length;)se.length>t&&se.sort(Sn),e=se.shift(),t=se.length,Ao(e)}finally{se.length=Qe.__r=0}}function Tn(e,t,n,r,o,i,s,a,l,c,d){var m,p,f,g,
v,h,b=r&&r.__k||Je,y=t.length;for(l=Fo(n,t,b,l,y),m=0;m<y;m++)(f=n.__k[m])!=null&&(p=f.__i!=-1&&b[f.__i]||Ye,f.__i=m,h=Ht(e,f,p,o,i,s,a,l,c,d),g=f.__e,f.ref&&p.
ref!=f.ref&&(p.ref&&Wt(p.ref,null,f),d.push(f.ref,f.__c||g,f)),v==null&&g!=null&&(v=g),4&f.__u?(l=Pn(f,l,e),p.__e&&(p.__e=null)):typeof f.type=="function"&&h!==
void 0?l=h:g&&(l=g.nextSibling),f.__u&=-7);return n.__e=v,l}function Fo(e,t,n,r,o){var i,s,a,l,c,d=n.length,m=d,p=0;for(e.__k=new Array(o),i=0;i<o;i++)(s=t[i])!=
null&&typeof s!="boolean"&&typeof s!="function"?(typeof s=="string"||typeof s=="number"||typeof s=="bigint"||s.constructor==String?s=e.__k[i]=Ke(null,s,null,null,
null):et(s)?s=e.__k[i]=Ke(F,{children:s},null,null,null):s.constructor===void 0&&s.__b>0?s=e.__k[i]=Ke(s.type,s.props,s.key,s.ref?s.ref:null,s.__v):e.__k[i]=s,l=
i+p,s.__=e,s.__b=e.__b+1,a=null,(c=s.__i=Io(s,n,l,m))!=-1&&(m--,(a=n[c])&&(a.__u|=2)),a==null||a.__v==null?(c==-1&&(o>d?p--:o<d&&p++),typeof s.type!="function"&&
(s.__u|=4)):c!=l&&(c==l-1?p--:c==l+1?p++:(c>l?p--:p++,s.__u|=4))):e.__k[i]=null;if(m)for(i=0;i<d;i++)(a=n[i])!=null&&(2&a.__u)==0&&(a.__e==r&&(r=pe(a)),Nn(a,a));
return r}function Pn(e,t,n){var r,o;if(typeof e.type=="function"){for(r=e.__k,o=0;r&&o<r.length;o++)r[o]&&(r[o].__=e,t=Pn(r[o],t,n));return t}e.__e!=t&&(t&&e.type&&
!t.parentNode&&(t=pe(e)),t=n.insertBefore(e.__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Io(e,t,n,r){var o,i,s,a=e.key,l=e.type,c=t[n],d=c!=null&&(2&c.__u)==0;if(c===null&&a==null||d&&a==c.key&&l==c.type)return n;if(r>(d?1:0)){for(o=n-1,i=n+
1;o>=0||i<t.length;)if((c=t[s=o>=0?o--:i++])!=null&&(2&c.__u)==0&&a==c.key&&l==c.type)return s}return-1}function xn(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=
n==null?"":typeof n!="number"||No.test(t)?n:n+"px"}function qe(e,t,n,r,o){var i,s;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof r=="str\
ing"&&(e.style.cssText=r=""),r)for(t in r)n&&t in n||xn(e.style,t,"");if(n)for(t in n)r&&n[t]==r[t]||xn(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")i=t!=(t=t.replace(
Mn,"$1")),s=t.toLowerCase(),t=s in e||t=="onFocusOut"||t=="onFocusIn"?s.slice(2):t.slice(2),e.l||(e.l={}),e.l[t+i]=n,n?r?n[Re]=r[Re]:(n[Re]=zt,e.addEventListener(
t,i?Dt:It,i)):e.removeEventListener(t,i?Dt:It,i);else{if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&
t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{e[t]=n??"";break e}catch{}
typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n))}}function _n(e){return function(t){if(this.l){
var n=this.l[t.type+e];if(t[Ge]==null)t[Ge]=zt++;else if(t[Ge]<n[Re])return;return n(R.event?R.event(t):t)}}}function Ht(e,t,n,r,o,i,s,a,l,c){var d,m,p,f,g,v,h,
b,y,_,x,w,S,E,A,k,T=t.type;if(t.constructor!==void 0)return null;128&n.__u&&(l=!!(32&n.__u),i=[a=t.__e=n.__e]),(d=R.__b)&&d(t);e:if(typeof T=="function"){m=s.length;
try{if(y=t.props,_=T.prototype&&T.prototype.render,x=(d=T.contextType)&&r[d.__c],w=d?x?x.props.value:d.__:r,n.__c?b=(p=t.__c=n.__c).__=p.__E:(_?t.__c=p=new T(y,
w):(t.__c=p=new Xe(y,w),p.constructor=T,p.render=zo),x&&x.sub(p),p.state||(p.state={}),p.__n=r,f=p.__d=!0,p.__h=[],p._sb=[]),_&&p.__s==null&&(p.__s=p.state),_&&
T.getDerivedStateFromProps!=null&&(p.__s==p.state&&(p.__s=re({},p.__s)),re(p.__s,T.getDerivedStateFromProps(y,p.__s))),g=p.props,v=p.state,p.__v=t,f)_&&T.getDerivedStateFromProps==
null&&p.componentWillMount!=null&&p.componentWillMount(),_&&p.componentDidMount!=null&&p.__h.push(p.componentDidMount);else{if(_&&T.getDerivedStateFromProps==null&&
y!==g&&p.componentWillReceiveProps!=null&&p.componentWillReceiveProps(y,w),t.__v==n.__v||!p.__e&&p.shouldComponentUpdate!=null&&p.shouldComponentUpdate(y,p.__s,
w)===!1){t.__v!=n.__v&&(p.props=y,p.state=p.__s,p.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(K){K&&(K.__=t)}),Je.push.apply(p.__h,p._sb),p._sb=[],p.__h.
length&&s.push(p),a=pe(n);break e}p.componentWillUpdate!=null&&p.componentWillUpdate(y,p.__s,w),_&&p.componentDidUpdate!=null&&p.__h.push(function(){p.componentDidUpdate(
g,v,h)})}if(p.context=w,p.props=y,p.__P=e,p.__e=!1,S=R.__r,E=0,_)p.state=p.__s,p.__d=!1,S&&S(t),d=p.render(p.props,p.state,p.context),Je.push.apply(p.__h,p._sb),
p._sb=[];else do p.__d=!1,S&&S(t),d=p.render(p.props,p.state,p.context),p.state=p.__s;while(p.__d&&++E<25);p.state=p.__s,p.getChildContext!=null&&(r=re(re({},r),
p.getChildContext())),_&&!f&&p.getSnapshotBeforeUpdate!=null&&(h=p.getSnapshotBeforeUpdate(g,v)),A=d!=null&&d.type===F&&d.key==null?$n(d.props.children):d,a=Tn(
e,et(A)?A:[A],t,n,r,o,i,s,a,l,c),p.base=t.__e,t.__u&=-161,p.__h.length&&s.push(p),b&&(p.__E=p.__=null)}catch(K){if(s.length=m,t.__v=null,l||i!=null){if(K.then){
for(t.__u|=l?160:128;a&&a.nodeType==8&&a.nextSibling;)a=a.nextSibling;i!=null&&(i[i.indexOf(a)]=null),t.__e=a}else if(i!=null)for(k=i.length;k--;)Ot(i[k])}else t.
__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),K.then||En(t),R.__e(K,t,n)}}else i==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.__e):a=t.__e=Do(n.__e,t,n,r,o,i,s,l,c);return(d=
R.diffed)&&d(t),128&t.__u?void 0:a}function En(e){e&&(e.__c&&(e.__c.__e=!0),e.__k&&e.__k.some(En))}function Rn(e,t,n){for(var r=0;r<n.length;r++)Wt(n[r],n[++r],
n[++r]);R.__c&&R.__c(t,e),e.some(function(o){try{e=o.__h,o.__h=[],e.some(function(i){i.call(o)})}catch(i){R.__e(i,o.__v)}})}function $n(e){return typeof e!="obj\
ect"||e==null||e.__b>0?e:et(e)?e.map($n):e.constructor!==void 0?null:re({},e)}function Do(e,t,n,r,o,i,s,a,l){var c,d,m,p,f,g,v,h=n.props||Ye,b=t.props,y=t.type;
if(y=="svg"?o="http://www.w3.org/2000/svg":y=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),i!=null){for(c=0;c<i.length;c++)
if((f=i[c])&&"setAttribute"in f==!!y&&(y?f.localName==y:f.nodeType==3)){e=f,i[c]=null;break}}if(e==null){if(y==null)return document.createTextNode(b);e=document.
createElementNS(o,y,b.is&&b),a&&(R.__m&&R.__m(t,i),a=!1),i=null}if(y==null)h===b||a&&e.data==b||(e.data=b);else{if(i=y=="textarea"&&b.defaultValue!=null?null:i&&
Ze.call(e.childNodes),!a&&i!=null)for(h={},c=0;c<e.attributes.length;c++)h[(f=e.attributes[c]).name]=f.value;for(c in h)f=h[c],c=="dangerouslySetInnerHTML"?m=f:
c=="children"||c in b||c=="value"&&"defaultValue"in b||c=="checked"&&"defaultChecked"in b||qe(e,c,null,f,o);for(c in b)f=b[c],c=="children"?p=f:c=="dangerouslyS\
etInnerHTML"?d=f:c=="value"?g=f:c=="checked"?v=f:a&&typeof f!="function"||h[c]===f||qe(e,c,f,h[c],o);if(d)a||m&&(d.__html==m.__html||d.__html==e.innerHTML)||(e.
innerHTML=d.__html),t.__k=[];else if(m&&(e.innerHTML=""),Tn(t.type=="template"?e.content:e,et(p)?p:[p],t,n,r,y=="foreignObject"?"http://www.w3.org/1999/xhtml":o,
i,s,i?i[0]:n.__k&&pe(n,0),a,l),i!=null)for(c=i.length;c--;)Ot(i[c]);a&&y!="textarea"||(c="value",y=="progress"&&g==null?e.removeAttribute("value"):g!=null&&(g!==
e[c]||y=="progress"&&!g||y=="option"&&g!=h[c])&&qe(e,c,g,h[c],o),c="checked",v!=null&&v!=e[c]&&qe(e,c,v,h[c],o))}return e}function Wt(e,t,n){try{if(typeof e=="f\
unction"){var r=typeof e.__u=="function";r&&e.__u(),r&&t==null||(e.__u=e(t))}else e.current=t}catch(o){R.__e(o,n)}}function Nn(e,t,n){var r,o;if(R.unmount&&R.unmount(
e),(r=e.ref)&&(r.current&&r.current!=e.__e||Wt(r,null,t)),(r=e.__c)!=null){if(r.componentWillUnmount)try{r.componentWillUnmount()}catch(i){R.__e(i,t)}r.base=r.__P=
r.__n=null}if(r=e.__k)for(o=0;o<r.length;o++)r[o]&&Nn(r[o],t,n||typeof e.type!="function");n||Ot(e.__e),e.__c=e.__=e.__e=void 0}function zo(e,t,n){return this.constructor(
e,n)}function me(e,t,n){var r,o,i,s;t==document&&(t=document.documentElement),R.__&&R.__(e,t),o=(r=typeof n=="function")?null:n&&n.__k||t.__k,i=[],s=[],Ht(t,e=(!r&&
n||t).__k=Lo(F,null,[e]),o||Ye,Ye,t.namespaceURI,!r&&n?[n]:o?null:t.firstChild?Ze.call(t.childNodes):null,i,!r&&n?n:o?o.__e:t.firstChild,r,s),Rn(i,e,s),e.props.
children=null}Ze=Je.slice,R={__e:function(e,t,n,r){for(var o,i,s;t=t.__;)if((o=t.__c)&&!o.__)try{if((i=o.constructor)&&i.getDerivedStateFromError!=null&&(o.setState(i.getDerivedStateFromError(
e)),s=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,r||{}),s=o.__d),s)return o.__E=o}catch(a){e=a}throw e}},wn=0,Ro=function(e){return e!=null&&e.constructor===
void 0},Xe.prototype.setState=function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=re({},this.state),typeof e=="function"&&(e=e(re({},n),
this.props)),e&&re(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),yn(this))},Xe.prototype.forceUpdate=function(e){this.__v&&(this.__e=!0,e&&this.__h.push(e),yn(this))},
Xe.prototype.render=F,se=[],kn=typeof Promise=="function"?Promise.prototype.then.bind(Promise.resolve()):setTimeout,Sn=function(e,t){return e.__v.__b-t.__v.__b},
Qe.__r=0,Ft=Math.random().toString(8),Ge="__d"+Ft,Re="__a"+Ft,Mn=/(PointerCapture)$|Capture$/i,zt=0,It=_n(!1),Dt=_n(!0),$o=0;var B=(a=>(a[a.idle=0]="idle",a[a.computing=1]="computing",a[a.waiting=2]="waiting",a[a.down=3]="down",a[a.transfer=4]="transfer",a[a.latency=5]="latency",a[a.timer=
6]="timer",a))(B||{}),V="state ";async function C(e,t){let n=new URLSearchParams(location.search).get("token")??"",r;try{r=await fetch(`/api/1/${e}`,{method:"PO\
ST",headers:{authorization:`Bearer ${n}`},body:JSON.stringify(t)})}catch{throw new Error("Cannot reach the server. Restart caps_runtime viewer.")}if(r.ok)return await r.
json();let o=await r.text(),i=o.trim();try{i=JSON.parse(o).error}catch{}throw new Error(i)}var j=class{constructor(t,n,r){this.endpoint=t;this.onResponse=n;this.
onError=r}#e=!1;#n;request(t){this.#n=t,this.#e||this.#t()}async#t(){for(this.#e=!0;this.#n;){let t=this.#n;this.#n=void 0;try{let n=await C(this.endpoint,t);this.
onResponse(n,t)}catch(n){this.onError(n)}}this.#e=!1}};var Ln=12,Oo=1.5,Ho=60;function An(e){return Math.max(e.pace*Ln,e.opening)}function $e(e){return An(e)/Ln/Oo}function Ne(e){let t=An(e),r=e.state===2&&e.end<2*t?
e.end*1.02:t;return{window:[Math.floor(-e.pace/4),Math.max(Math.ceil(r),1e3)],speed:Math.max($e(e),e.end/Ho)}}function Le({metrics:e,ended:t,nodes:n}){let r=t?.
status==="diverged",o=n[0]?.role==="client"&&!r,i=(...a)=>a.find(l=>e.includes(l))??[],s=[i(...o?["train_loss"]:[],"loss","train_loss","train_backward_loss","st\
eps"),r?i("norm","test_loss"):i("test_acc","val_acc","test_loss","val_loss","norm","waited")].flat();return s.length>0?s:e.slice(0,2)}var tt=class{constructor(t){
this.state=t}#e=new Set;set(t){let n=new Set;for(let r of Object.keys(t))this.state[r]!==t[r]&&n.add(r);if(n.size!==0){this.state={...this.state,...t};for(let r of[
...this.#e])r(n)}}subscribe(t){return this.#e.add(t),()=>this.#e.delete(t)}redraw(t,n){let r=!1,o=()=>{r||(r=!0,requestAnimationFrame(()=>{r=!1,n()}))};return this.
subscribe(i=>{t.some(s=>i.has(s))&&o()}),o(),o}};var Fn={reading:250,growing:1500};function rt(e){let{run:t,following:n}=e.state;e.set({following:!n&&t.state===1,playing:!1})}var nt=class{constructor(t,n){this.
store=t;this.cursor=n;this.#n=t.state.run.state===0,t.subscribe(r=>{r.has("run")&&this.#t()}),this.#t(),t.state.following&&this.#r()}#e=!1;#n;async seekWhenAvailable(t){
let{recording:n}=this.store.state,r=()=>{let{run:o}=this.store.state;return o.first+o.events>t||o.state===2};for(;this.store.state.recording===n&&!r();)await new Promise(
o=>setTimeout(o,100));this.store.state.recording===n&&await this.cursor.go(`goto ${t}`)}#t(){let{state:t}=this.store.state.run;this.#e||t===2||(this.#e=!0,setTimeout(
()=>{this.#i().catch(this.cursor.onError).finally(()=>{this.#e=!1,this.#t()})},t===0?Fn.reading:Fn.growing))}async#i(){let{recording:t,run:n}=this.store.state,r=await C(
"growth",{recording:t}),i=r.state===2||r.edition!==n.edition?await C("run",{recording:t}):null,{state:s}=this.store;if(s.recording!==t||s.run!==n)return;let a=s.
metrics.join()===Le(n).join(),l=Ne(n);if(i)this.store.set({run:i,revision:s.revision+1});else{let f=r.events===n.events&&r.end===n.end;Object.assign(n,r),f||this.
store.set({revision:s.revision+1})}let{speed:c,window:d}=Ne(i??n);s.speed===l.speed&&this.store.set({speed:c});let m=s.window.join();m===l.window.join()&&m!==d.
join()&&this.store.set({window:d});let p=Le(i??n);a&&p.join()!==s.metrics.join()&&this.store.set({metrics:p}),this.#n&&r.state!==0&&(this.#n=!1,s.event===this.cursor.
start&&!s.playing&&r.state===1&&this.store.set({following:!0})),this.store.state.following&&this.#r()}#r(){let{run:t,window:n,following:r}=this.store.state,o=n[1]-
n[0];this.cursor.scrub(t.end),this.store.set({following:r&&t.state!==2}),(t.end>n[1]-o/10||t.end<n[0])&&this.cursor.window([t.end-o*.85,t.end+o*.15])}};var _e,I,jt,In,it=0,Vn=[],D=R,Dn=D.__b,zn=D.__r,On=D.diffed,Hn=D.__c,Wn=D.unmount,jn=D.__;function st(e,t){D.__h&&D.__h(I,e,it||t),it=0;var n=I.__H||(I.__H={__:[],
__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function M(e){return it=1,at(qn,e)}function at(e,t,n){var r=st(_e++,2);if(r.t=e,!r.__c&&(r.__=[n?n(t):qn(void 0,
t),function(a){var l=r.__N?r.__N[0]:r.__[0],c=r.t(l,a);l!==c&&(r.__N=[c,r.__[1]],r.__c.setState({}))}],r.__c=I,!I.__f)){var o=function(a,l,c){if(!r.__c.__H)return!0;
var d=!1,m=r.__c.props!==a;if(r.__c.__H.__.some(function(f){if(f.__N){d=!0;var g=f.__[0];f.__=f.__N,f.__N=void 0,g!==f.__[0]&&(m=!0)}}),i){var p=i.call(this,a,l,
c);return d?p||m:p}return!d||m};I.__f=!0;var i=I.shouldComponentUpdate,s=I.componentWillUpdate;I.componentWillUpdate=function(a,l,c){if(this.__e){var d=i;i=void 0,
o(a,l,c),i=d}s&&s.call(this,a,l,c)},I.shouldComponentUpdate=o}return r.__N||r.__}function N(e,t){var n=st(_e++,3);!D.__s&&Vt(n.__H,t)&&(n.__=e,n.u=t,I.__H.__h.push(
n))}function Un(e,t){var n=st(_e++,4);!D.__s&&Vt(n.__H,t)&&(n.__=e,n.u=t,I.__h.push(n))}function oe(e){return it=5,lt(function(){return{current:e}},[])}function lt(e,t){var n=st(_e++,7);return Vt(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function Wo(){for(var e;e=Vn.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(ot),t.__h.some(Bt),t.__h=[]}catch(n){t.__h=[],D.__e(n,e.__v)}}}D.__b=function(e){I=
null,Dn&&Dn(e)},D.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),jn&&jn(e,t)},D.__r=function(e){zn&&zn(e),_e=0;var t=(I=e.__c).__H;t&&(jt===I?(t.__h=[],
I.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(ot),t.__h.some(Bt),t.__h=[],_e=0)),jt=I},D.diffed=function(e){On&&On(e);var t=e.
__c;t&&t.__H&&(t.__H.__h.length&&(Vn.push(t)!==1&&In===D.requestAnimationFrame||((In=D.requestAnimationFrame)||jo)(Wo)),t.__H.__.some(function(n){n.u&&(n.__H=n.
u,n.u=void 0)})),jt=I=null},D.__c=function(e,t){t.some(function(n){try{n.__h.some(ot),n.__h=n.__h.filter(function(r){return!r.__||Bt(r)})}catch(r){t.some(function(o){
o.__h&&(o.__h=[])}),t=[],D.__e(r,n.__v)}}),Hn&&Hn(e,t)},D.unmount=function(e){Wn&&Wn(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.some(function(r){try{ot(r)}catch(o){t=
o}}),n.__H=void 0,t&&D.__e(t,n.__v))};var Bn=typeof requestAnimationFrame=="function";function jo(e){var t,n=function(){clearTimeout(r),Bn&&cancelAnimationFrame(
t),setTimeout(e)},r=setTimeout(n,35);Bn&&(t=requestAnimationFrame(n))}function ot(e){var t=I,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),I=t}function Bt(e){
var t=I;e.__c=e.__(),I=t}function Vt(e,t){return!e||e.length!==t.length||t.some(function(n,r){return n!==e[r]})}function qn(e,t){return typeof t=="function"?t(e):
t}function ct(e,t){document.cookie=`caps_${e}=${t}; max-age=31536000; samesite=strict`}function Ae(e){let t=`caps_${e}=`;return document.cookie.split("; ").find(n=>n.
startsWith(t))?.slice(t.length)}function he(e,t){let n=0;for(let r=0;r<t;++r)Gn.has(e.kinds[r]??"")||++n;return Gn.has(e.kinds[t]??"")?-1:n%6}var Gn=new Set(["start","stop","evaluation_due","e\
dge_full","transfer_progress","gradient_ready","timer","crash","down","proposal","view"]),Fe=Object.values(B).filter(e=>typeof e=="number");function ee(e){return L().
activities[e]??""}var Ut,Kn=[];function Bo(){let e=getComputedStyle(document.documentElement),t=n=>e.getPropertyValue(`--${n}`).trim();return{text:t("text"),muted:t(
"muted"),faint:t("faint"),line:t("line"),edge:t("edge"),background:t("background"),accent:t("accent"),activities:Fe.map(n=>t(B[n])),kinds:[1,2,3,4,5,6].map(n=>t(
`kind-${n}`)),series:[1,2,3,4,5,6,7,8].map(n=>t(`series-${n}`)),font:e.fontFamily}}function L(){return Ut??=Bo(),Ut}function we(e){Kn.push(e)}function Xn(){Ut=void 0;
for(let e of Kn)e()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",Xn);function dt(){let e=document.documentElement,t=getComputedStyle(e).
colorScheme==="dark";e.dataset.theme=t?"light":"dark",ct("theme",e.dataset.theme),Xn()}function Yn(){let e=Ae("theme");e&&(document.documentElement.dataset.theme=
e)}var Jn=matchMedia("(prefers-reduced-motion: reduce)"),ut=[[0,34,78],[50,65,109],[87,93,109],[112,113,115],[138,134,120],[165,156,116],[195,179,105],[225,204,
85],[254,232,56]];function Ie(e){let t=Math.min(Math.max(e,0),1)*(ut.length-1),n=Math.min(Math.floor(t),ut.length-2),r=ut[n],o=ut[n+1];return`rgb(${r.map((s,a)=>Math.
round(s+(o[a]-s)*(t-n))).join(",")})`}function $(e,...t){let[,n]=at(o=>o+1,0),r=e.state;return N(()=>(e.state!==r&&n(0),e.subscribe(o=>t.some(i=>o.has(i))&&n(0))),[e]),e.state}function Qn(){let[,e]=at(
t=>t+1,0);N(()=>we(()=>e(0)),[])}function Zn(e){let[t,n]=M({width:0,height:0});return Un(()=>{let r=e.current,o=new ResizeObserver(()=>n({width:r.clientWidth,height:r.
clientHeight}));return o.observe(r),()=>o.disconnect()},[]),t}function pt(e,t,n){let[r,o]=M({result:null,error:""});return N(()=>{let i=!0;if(!n)return;let s=setTimeout(
()=>{C("command",{recording:e,event:t,line:n}).then(a=>i&&o({result:a,error:""}),a=>i&&o({result:null,error:a.message}))},80);return()=>{i=!1,clearTimeout(s)}},
[e,t,n]),n?r:{result:null,error:""}}function De(e,t){let{recording:n,event:r,playing:o}=$(e,"recording","event","playing"),[i,s]=M(r);return!o&&i!==r&&s(r),pt(n,
o?i:r,t)}function mt(e,t,n){let{recording:r,event:o,playing:i}=$(e,"recording","event","playing","pinned"),[s,a]=M({response:null,error:""});return N(()=>{if(i)
return;let l=!0,c=setTimeout(()=>{let{first:d,nodes:m}=e.state.run;n(e.state,o<d?d+m.length-1:o).then(p=>l&&a({response:p,error:""}),p=>l&&a({response:null,error:p.
message}))},80);return()=>{l=!1,clearTimeout(c)}},[r,o,i,t]),s}var Vo=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function qt(e){return Vo.find(([,t])=>Math.abs(e)>=t)??["ns",1]}function P(e,t=0){let[n,r]=qt(e),o=t>0?Math.
min(6,Math.max(0,Math.ceil(Math.log10(r/t)))):-1,i=e/r,s=o<0?String(Number(i.toPrecision(4))):i.toFixed(o);return e===0?"0":`${s} ${n}`}function z(e){if(e==null)
return"\u2013";if(Number.isInteger(e)&&Math.abs(e)<1e6)return String(e);let t=Math.abs(e);return t>=1e6||t<.001&&t>0?e.toExponential(2).replace("e+","e"):String(
Number(e.toPrecision(4)))}function ke(e){for(let[t,n]of[["TB",1e12],["GB",1e9],["MB",1e6],["kB",1e3]])if(e>=n)return`${(e/n).toPrecision(3)} ${t}`;return`${e} B`}
function J(e){return e.replaceAll("_"," ")}function ft(e){return e.charAt(0).toUpperCase()+e.slice(1)}function O(e,t){return e.nodes[t??-1]?.name??"all"}function ht(e,t,n,r){
let o=O(e,r);return r<0?B[n]:n===2?`waiting for ${o}`:n===6?`waiting for a timeout or timer${r===t?"":` of ${o}`}`:`${r===t?"own message":`message from ${o}`} i\
n flight (${B[n]})`}function gt(e,t){let n=i=>e.nodes.find(s=>s.id===i)?.name??`node ${i}`,o=t.source>=0&&t.source!==t.destination?` from ${n(t.source)}`:"";return`${n(
t.destination)} ${Uo(t)}${o}`}function Uo(e){return e.kind==="gradient_ready"?e.norm===null?"finished computing":"computed a gradient":e.kind==="start"?"started":
e.kind==="stop"?"stopped":e.kind==="evaluation_due"?"reported its model":e.kind==="crash"||e.kind==="down"?"went down":e.kind==="timer"?"handled a timer":e.kind===
"edge_full"?"waited for a full edge":e.kind==="transfer_progress"?"waited for a slow transfer":`received \u201C${J(e.kind)}\u201D`}function er(e){let{protocol:t,
model:n,data:r}=e.scenario,o=new Map;for(let a of e.nodes)o.set(a.role,(o.get(a.role)??0)+1);let i=[...o].map(([a,l])=>`${l} ${a}${l===1?"":"s"}`).join(", "),s=[
t,n&&r?`${n} on ${r}`:n];return[i,...s,`${e.clock} clock`,P(e.end)].filter(Boolean).join(" \xB7 ")}function te(e,t){let n=({name:s,fork:a})=>a?a.settings.join("\
, ")||"unchanged fork":s,r=s=>n(s)+(s.fork?` at ${P(s.fork.time)}`:""),o=e[t];if(!o)return"";for(let s of[n,r])if(e.filter(a=>s(a)===s(o)).length===1)return s(o);
let i=o.file.split("/").at(-2)??o.file;return o.fork?`${n(o)} (${i})`:i}var ae=7;function bt(e){let t=Math.floor(Math.log10(e));return[1,2,5,10].map(n=>+`${n}e${t}`).find(n=>n>=e*(1-1e-9))}function Gt(e,t,n){let r=Math.ceil(e/n-1e-9),
o=Math.floor(t/n+1e-9)-r+1;return Array.from({length:o},(i,s)=>Number(((r+s)*n).toPrecision(15)))}function Kt(e){return Math.max(0,Math.ceil(-Math.log10(e)-1e-9))}
function vt(e,t,n){let[r,o]=qt(t),i=c=>bt(Math.max(1,(t-e)*c/Math.max(n,c))),s=(c,d)=>c===0?"0":`${(c/o).toFixed(Kt(d/o))} ${r}`,a=s(t,i(56)).length*ae,l=i(Math.
max(56,a+16,n/14));return Gt(Math.max(e,0),t,l).map(c=>({value:c,label:s(c,l)}))}function ne(e){let t=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let r of e)r!==null&&(t=Math.min(t,r),n=Math.max(n,r));return[t,n]}var Xt=e=>e.filter(
t=>t!==0).map(Math.abs);function rr(e){let t=Float64Array.from(Xt(e)).sort(),[n=1,r=1,o=1]=[0,t.length>>2,-1].map(i=>t.at(i));return o>100*r||o>1e6*n}function or(e,t,n){
let r=Math.max(2,Math.floor(n)),[o,i]=ne(e);if(!t||o===0&&i===0)return tr(e,r);if(o<=0)return qo(e,r);if(i>=10*o)return nr(o,i,r);let s=tr(e,r).ticks.filter(a=>a.
value>0);return s.length<2?nr(o,i,r):yt(s,Math.log10,o)}function yt(e,t,n=Number.POSITIVE_INFINITY){let[r,o]=ne(e.map(a=>a.value)),i=t(Math.min(r,n)),s=t(o)-i;return{
ticks:e,position:a=>(t(a)-i)/s}}var ir=e=>e>=.001&&e<1e6,sr=e=>e.toExponential().replace("e+","e").replace(/e0$/,"");function ar(e,t,n){let r=Math.floor(e/n+1e-5),
o=Math.max(Math.ceil(t/n-1e-5),r+1);return Gt(r*n,o*n,n)}function tr(e,t){let[n,r]=ne(e),o=Math.max(-n,r);r-n<=o*1e-6&&([n,r]=o===0?[0,1]:[Math.min(n,0),Math.max(
r,0)]);let i=e.every(Number.isInteger)?1:0,s=bt(Math.max(i,(r-n)/t)),a=o===0||ir(o),l=ar(n,r,s).map(c=>({value:c,label:a?c.toFixed(Kt(s)):sr(c)}));return yt(l,c=>c)}
function lr(e){let t=Xt(e).every(ir);return e.map(n=>({value:n,label:t?String(n):sr(n)}))}function cr(e,t,n){let[r,o]=[Math.log10(e),Math.log10(t)];return ar(r,
o,bt(Math.max(1,(o-r)/n)))}function nr(e,t,n){let r=3*Math.log10(t/e)<n?[1,2,5]:[1],o=cr(e,t,n).flatMap(s=>r.map(a=>+`${a}e${s}`)),i=o.filter((s,a)=>(o[a+1]??1/0)>
e&&(o[a-1]??0)<t);return yt(lr(i.length>1?i:o),Math.log10)}function qo(e,t){let[n,r]=ne(e),o=n<0&&r>0?2:1,[i,s]=ne(Xt(e)),a=cr(i,s,Math.max(1,t/o-1)),[l=0,c=1]=a,
d=(m,p)=>a.filter((f,g)=>(g===0?0:10**(a[g-1]??0))<p).map(f=>m*+`1e${f}`);return yt(lr([...d(-1,-n).reverse(),0,...d(1,r)]),m=>m&&Math.sign(m)*(Math.log10(Math.
abs(m))+c-2*l))}var Go=0;function u(e,t,n,r,o,i){t||(t={});var s,a,l=t;if("ref"in l)for(a in l={},t)a=="ref"?s=t[a]:l[a]=t[a];var c={type:e,props:l,key:n,ref:s,__k:null,__:null,__b:0,__e:null,
__c:null,constructor:void 0,__v:--Go,__i:-1,__u:0,__source:o,__self:i};if(typeof e=="function"&&(s=e.defaultProps))for(a in s)l[a]===void 0&&(l[a]=s[a]);return R.
vnode&&R.vnode(c),c}function le({label:e,close:t,children:n}){return u("div",{class:"backdrop",onClick:t,children:u("div",{role:"dialog","aria-modal":"true","aria-label":e,onClick:r=>r.
stopPropagation(),onKeyDown:r=>{r.key==="Escape"&&(r.stopPropagation(),t())},children:n})})}function ur({ended:e}){let[t,n]=M(!1);if(!e?.status)return null;let{status:r,text:o,warnings:i=[]}=e,s=i.length;if(r==="ok"&&s===0)return null;let a=()=>n(!1);return u(
F,{children:[u("button",{type:"button",class:"run-status",onClick:()=>n(!0),children:[r,s>0&&`, ${s} ${s===1?"warning":"warnings"}`]}),t&&u(le,{label:"Run statu\
s",close:a,children:[u("h2",{children:["Status: ",r]}),u("ul",{class:"run-warnings",children:[o&&u("li",{children:o}),i.map(l=>u("li",{children:l}))]}),u("butto\
n",{type:"button",ref:l=>l?.focus(),onClick:a,children:"Close"})]})]})}function Ko(e){return e.problem?e.problem:e.state===0?`Loading: ${e.events} events so far\u2026`:e.state===1?"":e.ended?e.ended.text:"Incomplete recording: the \
run did not finish."}function pr({store:e,open:t,tour:n}){let{run:r,recordings:o,recording:i,error:s,tour:a}=$(e,"run","revision","recording","recordings","erro\
r","help","tour"),l=s||Ko(r);return u("header",{children:[o.length>1?u("select",{"aria-label":"Recording",value:i,onChange:c=>t(Number(c.currentTarget.value)),children:o.
map((c,d)=>u("option",{value:d,title:c.file,children:te(o,d)}))}):u("h1",{title:r.file,children:r.name}),u("p",{class:"muted",children:er(r)}),r.scenario.target_note&&
u("p",{class:"muted",title:r.scenario.target_note,children:r.scenario.target_note}),l&&u("p",{class:"status",role:"status",title:l,children:l}),u(ur,{ended:r.ended}),
n&&a===null&&u("button",{type:"button",class:"start-tour",onClick:n,children:"Take a one-minute tour"}),u("button",{type:"button",title:"Time per node and busie\
st links (b)",onClick:()=>e.set({breakdown:!0}),children:"Time breakdown"}),u("button",{type:"button",class:"plain","aria-label":"Toggle dark mode",title:"Toggl\
e dark mode",onClick:dt,children:"\u25D0"}),u("button",{type:"button",class:"plain","aria-label":"Help",title:"Help (?)",onClick:()=>e.set({help:!e.state.help}),
children:"?"})]})}var Xo=1.5;function ze(e,t){let{speed:n,run:r}=e.state,o=n*Xo**t;e.set({speed:Math.min(Math.max(o,r.pace/1e3),Math.max(r.end,1))})}function mr({
store:e,cursor:t,player:n}){let{playing:r,speed:o,run:i,following:s}=$(e,"playing","speed","run","revision","following"),a=(l,c,d,m="plain")=>u("button",{type:"\
button",class:m,"aria-label":l,title:l,onClick:d,children:c});return u("div",{class:"playback",role:"toolbar","aria-label":"Playback",children:[a("Previous roun\
d (shift \u2190)","\xAB",()=>void t.go("back round")),a("Previous event (\u2190)","\u2039",()=>void t.go("back")),u("button",{type:"button",class:"play",title:"\
space",disabled:i.events===0,onClick:()=>n.toggle(),children:r?"Pause":"Play"}),a("Next event (\u2192)","\u203A",()=>void t.go("step")),a("Next round (shift \u2192)",
"\xBB",()=>void t.go("step round")),u("span",{class:"speed",children:[a("Slower (,)","\u2212",()=>ze(e,-1)),u("output",{"aria-label":"Speed",children:[P(Number(
o.toPrecision(2))),"/s"]}),a("Faster (.)","+",()=>ze(e,1))]}),u("span",{class:"space"}),i.state===1&&u("button",{type:"button",class:"live","aria-pressed":s,title:"\
Follow the live run (l)",onClick:()=>rt(e),children:"live"}),u(Yo,{store:e})]})}function Yo({store:e}){let{time:t,run:n}=$(e,"time","run","revision");return u("\
output",{class:"clock","aria-label":"Run time",children:[P(t,n.pace/10)," ",u("span",{class:"muted",children:["/ ",P(n.end)]})]})}var dr=16,Jo={computing:"Compu\
ting a gradient",waiting:"Waiting for the work of another node",latency:"Waiting for a message that is crossing the latency of its route",transfer:"Waiting for \
a message that is being transmitted or queued",timer:"Waiting for a timer, such as the timeout for a lost message",idle:"Not started, finished, or not sampled f\
or a round",down:"Crashed or stopped"};function fr({store:e}){let{colorMetric:t,run:n,moment:r,edges:o,grouped:i}=$(e,"colorMetric","run","revision","moment","e\
dges","grouped"),[s,a]=ne(r?.values??[]),l=n.kinds.map((d,m)=>[d,he(n,m)]).filter(([,d])=>d>=0).slice(0,6),c=d=>{let m=n.nodes.findIndex(p=>p.id===d);m>=0&&e.set(
{node:m})};return u("div",{class:"legend",children:[u("select",{"aria-label":"Node color",value:t,onChange:d=>e.set({colorMetric:d.currentTarget.value}),children:[
u("option",{value:"",children:"activity"}),n.metrics.map(d=>u("option",{value:d,children:J(d)}))]}),t?u("span",{class:"scale",children:[Number.isFinite(s)?z(s):
"no value yet"," ",u("i",{class:"ramp"})," ",Number.isFinite(a)?z(a):""]}):Object.entries(Jo).map(([d,m])=>u("span",{title:m,children:[u("i",{class:d})," ",d]})),
l.map(([d,m])=>u("span",{children:[u("i",{class:`message kind-${m+1}`})," ",J(d)]})),u("select",{"aria-label":"Edge width",value:o,onChange:d=>e.set({edges:d.currentTarget.
value}),children:[u("option",{value:"bytes",children:"edges by bytes"}),u("option",{value:"latency",children:"edges by latency"})]}),n.nodes.length>dr&&u("label",
{children:[u("input",{type:"checkbox",checked:i,onChange:d=>e.set({grouped:d.currentTarget.checked})})," ","group nodes"]}),n.nodes.length>dr&&u("input",{type:"\
number","aria-label":"Find a node",placeholder:"find node",onInput:d=>c(d.currentTarget.valueAsNumber)})]})}var hr=["compute","transfer","latency","waiting","offline","unsampled"],Qo=6,gr=e=>`${(100*e).toFixed(1)}%`;function Zo({overview:e,nodes:t}){let n=Math.max(...e.
map(o=>o.total)),r=hr.filter(o=>e.some(i=>i[o]>0));return u(F,{children:[u("p",{class:"presets",children:r.map(o=>u("span",{children:[u("i",{class:`part-${o}`}),
" ",o]}))}),u("table",{"aria-label":"Time per node",children:e.map(o=>u("tr",{children:[u("td",{children:o.name}),u("td",{class:"stack",children:hr.filter(i=>o[i]>
0).map(i=>u("span",{class:`part-${i}`,style:{width:`${100*o[i]/n}%`},title:`${i}: ${P(1e9*o[i])} (${gr(o[i]/o.total)})`}))}),u("td",{class:"number",children:P(1e9*
o.total)})]}))}),e.length<=t.length&&u("p",{class:"muted",children:"Shows only the busiest and the most idle nodes."})]})}function ei({links:e}){return u("table",
{"aria-label":"Busiest links",children:[u("tr",{children:[u("th",{children:"link"}),["Mbit/s","traffic","utilization"].map(t=>u("th",{class:"number",children:t}))]}),
e.slice(0,Qo).map(t=>u("tr",{children:[u("td",{children:t.name}),u("td",{class:"number",children:z(8*t.capacity/1e6)}),u("td",{class:"number",children:ke(Math.round(
t.bytes))}),u("td",{class:"number",children:gr(t.utilization)})]}))]})}function ti({recording:e}){let[t,n]=M(null);return N(()=>{C("breakdown",{recording:e}).then(
n,n)},[]),t===null?u("p",{class:"muted",children:"Analyzing\u2026"}):t instanceof Error?u("p",{class:"error",children:t.message}):u(F,{children:[t.findings.map(
r=>u("p",{children:r})),t.overview.length>0&&u(Zo,{...t}),t.links.length>0&&u(ei,{...t}),t.notes.map(r=>u("p",{class:"muted",children:r}))]})}function br({store:e}){
let{breakdown:t,recording:n}=$(e,"breakdown","recording");if(!t)return null;let r=()=>e.set({breakdown:!1});return u(le,{label:"Time breakdown",close:r,children:u(
"div",{class:"breakdown",children:[u("h2",{children:"Time breakdown"}),u(ti,{recording:n},n),u("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})]})})}function ge({role:e}){return e==="server"||e==="site"}function ce(e,t){return e.nodes.flatMap((n,r)=>n.role===t?r:[])}function xt(e){let t=new Map;for(let[r,o]of e.
edges)e.nodes[o]?.role==="site"&&t.set(r,o);let n=new Map;return e.nodes.forEach((r,o)=>{if(ge(r))return;let i=t.get(o)??-1;n.has(i)||n.set(i,[]),n.get(i)?.push(
o)}),n}function _t(e){let t=ce(e,"server"),n=e.nodes.length>8?e.stragglers:[];return[...new Set([...t.slice(0,1),...n.slice(0,3).map(([r])=>r),...t,...ce(e,"sit\
e"),...e.nodes.keys()])]}function wt(e,t){return e.stragglers.find(([n])=>n===t)?.[1]}var ni=8,ri=6,oi=1e3;function kt({recordings:e,recording:t}){let n=o=>e[o]?.name==="tour",r=e[t]?.fork?.parent;return[...e.keys()].filter(o=>o!==t&&n(o)===n(t)).
sort((o,i)=>+(i===r)-+(o===r)).slice(0,ri-1)}function St(e,t){let n=new Set,r="";for(let o of[e.recording,...kt(e)].sort((i,s)=>i-s))if(o<=t){let i=o;for(;n.has(
ue(i));)++i;n.add(r=ue(i))}return r}function ue(e){let{series:t}=L();return t[e%t.length]??""}function Se({run:e},t){return t.recordings.length===1&&e.nodes.length<=
ni}function vr(e,t){return t.recordings.flatMap(n=>e[n]?.fork?.time??[])}function yr(e,t){let n=kt(e).filter(i=>!t.includes(i)),[r,o]=M({});return N(()=>{let i=!0,
s=async l=>{let c=await C("growth",{recording:l});i&&(o(d=>({...d,[l]:c})),c.state!==2&&setTimeout(a,oi,l))},a=l=>void s(l).catch(()=>{});return n.forEach(a),()=>{
i=!1}},[n.join()]),{recordings:[e.recording,...n],end:Math.max(1,e.run.end,...n.map(i=>r[i]?.end??0)),revision:[e.revision,e.run.state,...n.map(i=>[r[i]?.events,
r[i]?.state])].join()}}function Yt(e,{end:t}){return{metric:e,from:0,to:t,columns:700}}function xr(e,t){let[n,r]=M({}),o=lt(()=>[],[]);return N(()=>{if(t)for(let i of e.
recordings){let s=a=>r(l=>({...l,[i]:a}));(o[i]??=new j("states",s,a=>s(a))).request({recording:i})}},[t,JSON.stringify(e)]),n}function _r(e,t,n){let[r,o]=M({}),
i=lt(()=>e.recordings.map((c,d)=>{let m=p=>o(f=>({...f,[n]:{...f[n],[d]:p}}));return new j("curves",m,()=>m(null))}),[n,e.recordings.length]),a=n==="loss"&&e.run.
nodes[0]?.role==="client"?[]:ce(e.run,"server"),l=Se(e,t)?[]:[e.node??0,...a.slice(0,1)];return N(()=>{for(let c of t.recordings)i[c]?.request({recording:c,nodes:l,
...Yt(n,t)})},[i,JSON.stringify([t,l])]),r[n]??{}}function ii(e){let t=null;return e.map(n=>n===null?null:(t=t===null?n:.9*t+.1*n,t))}function wr(e,t,n,r){let{run:o,
node:i,recordings:s}=e,a=r?ii:d=>d,[l]=ce(o,"server"),c={lines:[],band:null,nonFinite:[]};for(let d of[...t.recordings].reverse()){let m=n[d];if(!m)continue;let{
times:p,spread:f}=m,g=St(e,d),v=m.curves.find(x=>i!==null&&x.node===i),h=x=>c.lines.push({...x,times:p,values:a(x.values)});if(Se(e,t)){for(let x of[...m.curves].
reverse())h({label:O(o,x.node),color:ue(x.node??0),emphasis:v?x===v?"strong":"faint":"normal",values:x.values});for(let[x,w]of m.non_finite)c.nonFinite.push({time:x,
color:ue(w??0)});continue}let b=f.count>1?f.aggregation:f.of,y=v?O(o,i):b,_=m.curves.find(x=>x.node===l&&x!==v);_&&f.count>1&&t.recordings.length===1&&h({label:O(
o,_.node),color:ue(g===ue(0)?1:0),emphasis:"normal",values:_.values}),h({label:t.recordings.length>1?`${te(s,d)}, ${y}`:y,color:g,emphasis:"strong",values:v?.values??
f.middle}),d===e.recording&&f.count>1&&(c.band={of:f.of,color:g,times:p,low:a(f.low),high:a(f.high)});for(let x of new Set(m.non_finite.map(([w])=>w)))c.nonFinite.
push({time:x,color:g})}return c}function kr(e,t){let n=t.curves.map(o=>O(e,o.node)),r=t.times.map((o,i)=>[o/1e9,...t.curves.map(s=>s.values[i]??"")].join(","));return[["seconds",...n].join(","),
...r,""].join(`
`)}function Sr(e){let t=e.cloneNode(!0),n=16,r=e.height.baseVal.value;for(let o of e.querySelectorAll("title")){let i=document.createElementNS(t.namespaceURI,"t\
ext");i.textContent=o.textContent,i.setAttribute("x","16"),i.setAttribute("y",String(r+=n));let s=o.parentElement?.getAttribute("stroke");s&&i.setAttribute("fil\
l",s),t.append(i)}for(let o of[t,t.querySelector("rect")])o?.setAttribute("height",String(r+n));return new XMLSerializer().serializeToString(t)}function Jt(e,t,n){
let r=document.createElement("a");r.href=URL.createObjectURL(new Blob([e],{type:t})),r.download=n,r.click(),setTimeout(()=>URL.revokeObjectURL(r.href),1e3)}function si({store:e,cursor:t,other:n}){let{recording:r,recordings:o,run:i}=e.state,[s,a]=M(null);if(N(()=>{let g=!0;return a(null),i.state===2&&Promise.all([C(
"apart",{recording:r,other:n}),C("apart",{recording:n,other:r})]).then(v=>g&&a(v)).catch(()=>{}),()=>{g=!1}},[i,n]),!s)return null;let[l,c]=s,d=i.first+2*i.nodes.
length;if(l.event!==null&&l.event<d)return null;let m=te(o,n);if(l.event===null)return u("span",{children:["identical to ",m]});if(l.time===null)return u("span",
{children:["ends before ",m]});let p=Math.min(l.time,c.time??l.time),f=()=>{if(p===l.time)return void t.go(`goto ${l.event}`);e.set({playing:!1}),t.scrub(p),t.show(
p)};return u("button",{type:"button",class:"link",title:`Go to the first difference from ${m}`,onClick:f,children:["first difference at ",P(p)]})}function ai({store:e,
cursor:t}){let{recording:n,recordings:r}=e.state,o=r[n]?.fork;if(!o)return null;let i=o.settings.join(", ");return u("span",{class:"branch-point",title:i,children:[
u("button",{type:"button",class:"link",title:`Go to event ${o.event}, the last one shared with the parent`,onClick:()=>void t.go(`goto ${o.event}`),children:["f\
orked at ",P(o.time)]}),o.parent===null&&" (parent not found)",i&&`: ${i}`]})}function Mr({series:{lines:e,band:t},overlay:n}){let r=n.recordings.length>1?e.slice(
-1):[...e];return u("div",{class:"chart-legend series",children:[r.reverse().map(({color:o,label:i})=>u("span",{children:[u("i",{style:{background:o}})," ",i]})),
t&&u("span",{children:[u("i",{class:"band",style:{background:t.color}})," range of"," ",t.of]})]})}function Cr({store:e,cursor:t,overlay:n,hidden:r,setHidden:o}){
let{state:i}=e,{run:s,node:a,recording:l,recordings:c}=i,d=kt(i),m=f=>u("i",{style:{background:f}}),p=f=>o(r.includes(f)?r.filter(g=>g!==f):[...r,f]);return u("\
div",{class:"chart-legend",children:[n.recordings.length>1&&u("span",{children:[m(St(i,l))," ",te(c,l)]}),d.map(f=>u("button",{type:"button",class:r.includes(f)?
"off":"",title:`Show or hide ${c[f]?.file}`,onClick:()=>p(f),children:[m(St(i,f))," ",te(c,f),f===c[l]?.fork?.parent&&" (parent)"]})),Se(i,n)&&s.nodes.map((f,g)=>u(
"button",{type:"button","aria-current":g===a,onClick:()=>e.set({node:g===a?null:g}),children:[m(ue(g))," ",f.name]})),u(ai,{store:e,cursor:t}),d[0]!==void 0&&u(
si,{store:e,cursor:t,other:d[0]})]})}var li=22,ci=25;function Tr({lines:e,band:t}){return[...e.map(n=>n.values),t?.low??[],t?.high??[]].flat().filter(n=>n!==null)}function Pr({width:e,height:t},n,r,o,i){
let[s,a]=[i?28:16,t-22],l=Math.min(8,(a-s)/li),c=or(n.length>0?n:[0],r,l),m=Math.max(5,...c.ticks.map(p=>p.label.length))*ae+14;return{width:e,height:t,left:m,right:e-
24,top:s,bottom:a,end:o,scale:c}}function Qt({left:e,right:t,end:n},r){return e+Math.min(Math.max(r,0),n)/n*(t-e)}function Er({frame:e,series:t,branches:n,title:r,
svg:o}){let{width:i,height:s,left:a,right:l,top:c,bottom:d,end:m,scale:p}=e,f=L(),g=x=>Qt(e,x),v=x=>d-p.position(x)*(d-c),h=(x,w)=>w.flatMap((S,E)=>S===null?[]:
`${g(x[E]??0).toFixed(1)} ${v(S).toFixed(1)}`),b=({label:x,color:w,emphasis:S,times:E,values:A})=>{let k=h(E,A);return u("g",{stroke:w,opacity:S==="faint"?.3:1,
children:[u("title",{children:x}),u("path",{class:"line",d:k.length>0?`M${k.join("L")}`:"","stroke-width":S==="strong"?1.6:1.2}),k.length<ci&&u("path",{d:k.map(
T=>`M${T}h0`).join(""),"stroke-width":5})]})},{band:y}=t,_=(x,w)=>!n.slice(0,w).some(S=>Math.abs(g(S)-g(x))<30);return u("svg",{ref:o,width:i,height:s,role:"img",
"font-family":f.font,"font-size":11,fill:f.muted,children:[u("title",{children:r}),u("rect",{width:i,height:s,fill:f.background}),u("g",{class:"y-axis","text-an\
chor":"end",children:p.ticks.map(({value:x,label:w})=>[u("path",{d:`M${a} ${v(x)}H${l}`,stroke:f.line}),u("text",{x:a-8,y:v(x)+4,children:w})])}),u("g",{class:"\
x-axis","text-anchor":"middle",children:vt(0,m,l-a).map(({value:x,label:w})=>[u("path",{d:`M${g(x)} ${d}v4`,stroke:f.faint}),u("text",{x:Math.min(g(x),i-w.length*
ae/2),y:d+17,children:w})])}),y&&h(y.times,y.high).length>0&&u("path",{d:`M${[...h(y.times,y.high),...h(y.times,y.low).reverse()].join("L")}Z`,fill:y.color,opacity:.2}),
u("g",{fill:"none","stroke-linejoin":"round","stroke-linecap":"round",children:[t.lines.map(b),t.nonFinite.map(({time:x,color:w})=>u("path",{class:"non-finite",
d:`M${g(x)} ${c-13}l5 9h-10z`,fill:w}))]}),n.map((x,w)=>u("g",{class:"branch",children:[u("path",{d:`M${g(x)} ${c-3}V${d}`,stroke:f.text,"stroke-dasharray":"4 3"}),
_(x,w)&&u("text",{x:g(x),y:c-6,"text-anchor":"middle",fill:f.text,children:"fork"})]}))]})}var ui=4;function di({times:e,values:t},n){let r=null,o=Number.POSITIVE_INFINITY;return t.forEach((i,s)=>{let a=Math.abs((e[s]??0)-n);i!==null&&a<o&&([r,o]=[i,a])}),
r}function Rr({store:e,cursor:t,frame:n,lines:r}){let{time:o,window:i,hover:s}=$(e,"time","window","hover"),[a,l]=M(null),[c,d]=M(!1),{left:m,right:p,top:f,bottom:g,
end:v}=n,h=x=>Qt(n,x)-m,b=x=>Math.min(Math.max(x.offsetX/(p-m),0),1)*v,y=(x,w)=>({left:h(Math.min(x,w)),width:Math.max(2,Math.abs(h(w)-h(x)))}),_=x=>{if(a===null)
return;let w=b(x);if(l(null),Math.abs(h(w)-h(a))>=ui)return t.window([Math.min(w,a),Math.max(w,a)]);e.set({playing:!1}),t.scrub(w),t.show(w)};return u("div",{class:"\
plot-area",style:{left:m,top:f,width:p-m,height:g-f},onPointerDown:x=>{x.button===0&&(x.currentTarget.setPointerCapture(x.pointerId),l(b(x)))},onPointerMove:x=>{
d(!0),e.set({hover:b(x)})},onPointerUp:_,onPointerCancel:()=>l(null),onPointerLeave:()=>{d(!1),e.set({hover:null})},children:[(i[0]>0||i[1]<v)&&u("div",{class:"\
window",style:y(...i)}),a!==null&&u("div",{class:"selection",style:y(a,s??a)}),s!==null&&u("div",{class:"hover",style:{left:h(s)}}),u("div",{class:"playhead",style:{
translate:`${h(o)}px`}}),c&&s!==null&&a===null&&u("div",{class:"readout",style:s>v/2?{left:4}:{right:4},children:[u("span",{children:P(s)}),u("span",{}),[...r].
reverse().map(x=>[u("span",{children:[u("i",{style:{background:x.color}})," ",x.label]}),u("span",{class:"number",children:z(di(x,s))})])]})]})}var $r=e=>e===V?"protocol state\u2026":J(e);function Nr({store:e,cursor:t}){let n=$(e,"run","revision","recordings","metrics","node","expanded");Qn();let{run:r,
metrics:o,expanded:i}=n,[s,a]=M(!1),[l,c]=M([]),d=yr(n,l),m=xr(d,o.some(y=>y.startsWith(V))),p=m[n.recording],g=(p instanceof Error?[]:p?.names??[]).map(y=>V+y),
[v=V]=g;N(()=>{if(v===V||!o.includes(V))return;let y=o.map(_=>_===V?v:_);e.set({metrics:[...new Set(y)]})},[v,o]);let h=[...r.metrics,...g];g.length===0&&n.capabilities.
exact&&r.events>0&&h.push(V);let b=h.filter(y=>!o.includes(y));return u(F,{children:[u("div",{class:"chart-toolbar",children:[u("select",{"aria-label":"Add a me\
tric",value:"",disabled:b.length===0,onChange:y=>e.set({metrics:[y.currentTarget.value,...o]}),children:[u("option",{value:"",hidden:!0,children:"Add a metric"}),
b.map(y=>u("option",{value:y,children:$r(y)}))]}),u("span",{class:"space"}),u("button",{type:"button",class:"plain","aria-pressed":s,onClick:()=>a(!s),children:"\
smooth"}),u("button",{type:"button",class:"plain",title:"Give the charts the whole window (c)","aria-pressed":i,onClick:()=>e.set({expanded:!i}),children:"expan\
d"})]}),u(Cr,{store:e,cursor:t,overlay:d,hidden:l,setHidden:c}),u("div",{class:"chart-list",children:o.map(y=>u(mi,{store:e,cursor:t,overlay:d,metric:y,smooth:s,
offered:h,states:m},y))})]})}function pi(e){return e?e instanceof Error?e.message:e.names.length>0?"":"The protocol declares no state.":"Re-executing the run\u2026"}
function mi({store:e,cursor:t,overlay:n,metric:r,smooth:o,offered:i,states:s}){let{state:a}=e,{run:l,recording:c,recordings:d,metrics:m}=a,p=oe(null),f=oe(null),
g=Zn(p),[v,h]=M(null),b=r.startsWith(V),y=s[c],_=b&&!(y instanceof Error)&&y?.norms.includes(r.slice(V.length)),x=n.revision+(b?JSON.stringify(s):""),w=_r(a,{...n,
revision:x},r),S=wr(a,n,w,o),E=Tr(S),A=v??rr(E),k=!Se(a,n),T=Pr(g,E,A,n.end,k),K=E.length+S.nonFinite.length===0,xe=w[c]?.non_finite[0],Be=`${l.name}-${r}`,Ve=(...Y)=>e.
set({metrics:m.flatMap(Ue=>Ue===r?Y:Ue)}),H=()=>C("curves",{recording:c,...Yt(r,n)}).then(Y=>Jt(kr(l,Y),"text/csv",`${Be}.csv`)).catch(t.onError),X=()=>f.current&&
Jt(Sr(f.current),"image/svg+xml",`${Be}.svg`),Z=(Y,Ue,Eo)=>u("button",{type:"button",class:"plain",title:Ue,onClick:Eo,children:Y});return u("section",{class:"c\
hart","aria-label":r,children:[u("div",{class:"chart-toolbar",children:[u("select",{"aria-label":"Metric",value:r,onChange:Y=>Ve(Y.currentTarget.value),children:[
...new Set([...i,r])].filter(Y=>Y===r||!m.includes(Y)).map(Y=>u("option",{value:Y,children:$r(Y)}))}),_&&u("span",{class:"muted",children:"norm"}),xe&&u("button",
{type:"button",class:"link error",title:`Go to the first NaN or infinity, at ${P(xe[0])}`,onClick:()=>void t.go(`goto ${xe[2]}`),children:"\u25B2 NaN or inf"}),
u("span",{class:"space"}),u("button",{type:"button",class:"plain",title:"Logarithmic y axis","aria-pressed":A,onClick:()=>h(!A),children:"log"}),Z("CSV","Export\
 the data",H),Z("SVG","Export the chart",X),Z("\xD7","Remove the chart",()=>Ve())]}),u("div",{class:"plot",ref:p,children:[!K&&k&&u(Mr,{series:S,overlay:n}),K&&
c in w&&u("p",{children:b&&pi(y)||"No data for this metric."}),!K&&g.width>0&&u(F,{children:[u(Er,{frame:T,series:S,svg:f,branches:vr(d,n),title:`${J(r)}, ${l.name}`}),
u(Rr,{store:e,cursor:t,frame:T,lines:S.lines})]})]})]})}var Mt=class{constructor(t){this.store=t;this.#e=new j("moment",(n,r)=>{let{playing:o,event:i,time:s}=this.store.state,a="time"in r;this.store.set({moment:n}),a&&
(o||s===r.time)?this.store.set({event:n.event??this.start}):!a&&i!==(n.event??this.start)&&this.refresh()},this.onError),t.subscribe(n=>{n.has("colorMetric")&&this.
refresh()})}#e;#n=!1;#t=Promise.resolve();get start(){return this.store.state.run.first-1}onError=t=>{this.store.set({error:t instanceof Error?t.message:String(
t),playing:!1})};refresh(){let{recording:t,event:n,colorMetric:r}=this.store.state;this.#e.request({recording:t,event:n>=this.store.state.run.first?n:-1,metric:r})}scrub(t){
let{recording:n,run:r,colorMetric:o}=this.store.state,i=Math.round(Math.min(Math.max(t,0),r.end));this.store.set({time:i,following:!1}),this.#e.request({recording:n,
time:i,metric:o})}follow(t){let{recording:n,colorMetric:r}=this.store.state;this.store.set({time:t}),this.#e.request({recording:n,time:Math.floor(t),metric:r})}async visit(t){
await this.command(t<=this.start?"goto start":`goto ${t}`)}command(t){let n=this.#t.then(()=>this.#i(t));return this.#t=n.then(()=>{},()=>{}),n}async#i(t){let{recording:n,
event:r,run:o}=this.store.state;this.#n=!0;try{let i=await C("command",{recording:n,event:r,line:t}),s=i.answer.event;return(i.position!==r||s?.sequence===r)&&this.#r(
i,o),i}finally{this.#n=!1}}async go(t){if(!this.#n)try{let n=await this.command(t);n.answer.note?this.store.set({error:n.answer.note}):this.store.set({error:""})}catch(n){
this.onError(n)}}#r(t,n){let r=t.answer.event?.time??0;this.store.set({event:t.position,time:r,playing:!1,following:!1}),this.show(t.position<n.first?0:r),this.
refresh()}show(t){let[n,r]=this.store.state.window;if(t>=n&&t<=r)return;let o=r-n;this.window([t-o/4,t+o*3/4])}window([t,n]){let{end:r}=this.store.state.run,o=r/
50,i=Math.min(Math.max(n-t,1e3),r+2*o),s=Math.min(Math.max(t,-o),r+o-i);this.store.set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(t,n=this.store.state.time){
let[r,o]=this.store.state.window;this.window([n-(n-r)*t,n+(o-n)*t])}async why(t=this.store.state.event){let{recording:n,run:r}=this.store.state;if(t===null||t<r.
first)return this.store.set({chain:[]});try{let o=await C("command",{recording:n,event:t,line:`why ${t} ${Ct}`}),i=o.answer.chain.map(s=>s.sequence);this.store.
set({chain:i}),de.set(t,o.answer.chain)}catch(o){this.onError(o)}}},Ct=200,de=new Map;function Lr({store:e,cursor:t,player:n}){let{recording:r,event:o,run:i,playing:s,chain:a,capabilities:l,pinned:c}=$(e,"recording","event","run","playing","chain",
"revision","pinned"),{result:d,error:m}=pt(r,o,s||i.events===0?"":"where");if(i.events===0)return u("section",{children:u("p",{class:"muted",children:i.state===
2?`This recording contains only metrics (recording.level = "${i.level}").`:"No events yet. Events of a multi-process run appear when it finishes."})});if(s)return u(
fi,{store:e,player:n});let p=d?.answer.event;if(o<i.first||d&&!p)return u("section",{children:[u("h2",{children:"Start"}),u("p",{class:"muted",children:["Press ",
u("kbd",{children:"space"})," to play or ",u("kbd",{children:"\u2192"})," to step to the first event. Press ",u("kbd",{children:"/"})," to search."]}),i.ended?.
text&&u("p",{class:"note outcome",children:i.ended.text})]});if(m)return u("p",{class:"error",children:m});if(!p)return null;let f=d?.answer.notes??[],g=a.at(-1)===
o,v=c?.recording===r&&c.event===o;return u("section",{"aria-live":"polite",children:[u("h2",{children:ft(gt(i,p))}),u("p",{class:"muted",children:["event ",p.sequence,
" of ",i.events," \xB7 ",P(p.time)]}),u(hi,{event:p}),l.exact&&u(gi,{recording:r,event:p}),f.map(h=>u("p",{class:"note",children:h.text})),u("button",{type:"but\
ton",class:g?"on":"","aria-pressed":g,onClick:()=>void t.why(g?null:o),children:["Causes ",u("kbd",{children:"w"})]})," ",l.fork&&u("button",{type:"button",onClick:()=>e.
set({forking:!0}),children:["Fork ",u("kbd",{children:"f"})]})," ",u("button",{type:"button","aria-pressed":v,title:"Pin this event as a baseline for comparison\
s (p)",onClick:()=>Zt(e),children:"Pin"}),a.length>0&&u(bi,{store:e,cursor:t})]})}function Zt(e){let{pinned:t,recording:n,event:r}=e.state,o=t?.recording===n&&t.
event===r;e.set({pinned:o?null:{recording:n,event:r}})}function fi({store:e,player:t}){let{moment:n,run:r,time:o}=$(e,"moment","time"),i=r.nodes.map((a,l)=>t.activityAt(
l,o)[0]),s=a=>i.filter(l=>l===a).length;return u("section",{children:[u("h2",{children:P(o,r.pace/10)}),u("p",{class:"muted",children:["event ",n?.event??0," of\
 ",r.events]}),u("dl",{children:Fe.map(a=>[u("dt",{children:B[a]}),u("dd",{children:s(a)})])})]})}function hi({event:e}){let t=e.source>=0&&e.source!==e.destination,
n=[["latency",t&&e.sent!==null?P(e.time-e.sent):null],["compute time",!t&&e.kind==="gradient_ready"&&e.sent!==null?P(e.time-e.sent):null],["size",t&&e.bytes>0?ke(
e.bytes):null],["staleness",e.staleness===null?null:String(e.staleness)],["loss",e.loss===null?null:z(e.loss)],["gradient norm",e.norm===null?null:z(e.norm)],["\
local step",String(e.node_step)]];return u("dl",{children:n.map(([r,o])=>o!==null&&[u("dt",{children:r}),u("dd",{children:o})])})}function gi({recording:e,event:t}){
let[n,r]=M(!1),o=t.source>=0&&t.source!==t.destination,i=n&&o?"show message":"",{result:s,error:a}=pt(e,t.sequence,i);if(!o)return null;let l=s?.position===t.sequence,
c=l?s.answer.fields:[],d=m=>m.description??(m.shape!=="[]"?`${m.shape}, norm ${z(m.norm)}`:Number.isInteger(m.mean)?m.mean:z(m.mean));return u("details",{open:n,
onToggle:m=>r(m.currentTarget.open),children:[u("summary",{children:"Fields"}),c.length===0&&u("p",{class:"muted",children:a||(l?"None.":"Re-executing\u2026")}),
u("dl",{children:c.map(m=>[u("dt",{children:m.name}),u("dd",{children:d(m)})])})]})}function bi({store:e,cursor:t}){let{chain:n,event:r}=e.state,o=de.get(n.at(-1))??
[],i=new Map;for(let s of[...o].reverse()){let l=`${s.source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.destination}`:s.destination} ${J(s.kind)}`,c=i.
get(l)??{latest:s,count:0};++c.count,i.set(l,c)}return u("ol",{class:"chain","aria-label":"causes, latest first",children:[[...i].map(([s,{latest:a,count:l}])=>u(
"li",{children:u("button",{type:"button",class:"row","aria-current":a.sequence===r,onClick:()=>void t.go(`goto ${a.sequence}`),children:[u("span",{class:"time",
children:P(a.time)}),u("span",{children:[s,l>1&&u("span",{class:"muted",children:[" \xD7 ",l]})]})]})})),o.length===Ct&&u("li",{class:"muted",children:["among t\
he latest ",Ct," causes"]})]})}var vi={ns:1e-6,us:.001,ms:1,s:1e3,min:6e4,h:36e5};function Ar(e){let[,t,n=""]=/^(.*?) *([a-z]+)$/.exec(String(e))??[];return Number(t)*(vi[n]??Number.NaN)}var tn=e=>Number(
e.toPrecision(12));function en(e,t,n,r,o){return n||t.trace?{name:`${o} ms latency ${r}`,setting:`${e}.latency=${o}ms
${e}.trace=""`}:{name:`${o} ms more latency ${r}`,setting:`${e}.latency=${tn(Ar(t.latency)+o)}ms`}}function yi({run:e},{link:t={},edge:n=[]},r){let o=e.clock===
"real",i=o?[]:n,s=(g,v)=>[v("link",t),...i.filter(h=>g.some(b=>b in h)).map(h=>v(`edge.${h.from}-${h.to}`,{...t,...h}))].join(`
`),a=[{name:"20% more message loss",setting:s(["message_loss"],(g,{message_loss:v})=>{let h=Math.min(1,tn(Number(v)+.2));return`${g}.message_loss=${h}`})},{name:en(
"link",t,o,"on all links",20).name,setting:s(["latency","trace"],(g,v)=>en(g,v,o,"",20).setting)}],l=e.edges.find(([g])=>g===r)?.slice(0,2);if(!l)return a;let[c,
d]=l.map(g=>e.nodes[g]?.id),m=i.find(g=>g.from===c&&g.to===d)??i.find(g=>g.from===d&&g.to===c&&g.bidirectional!==!1),[p,f]=[`edge.${c}-${d}`,`from node ${c} to ${d}`];
return[...a,en(p,{...t,...m},o,f,50)]}function xi({run:e},{compute:t={},node:n=[]},r){let o=e.nodes[r]?.id,i=c=>({name:`${O(e,r)} is four times slower`,setting:`\
node.${o}.slowdown=${tn(4*c)}`});if(e.clock==="real")return[i(1)];let s=c=>Number(c?.slowdown??t.slowdown),[a]=n.filter(c=>s(c)>s()).sort((c,d)=>s(d)-s(c)),l=[i(
s(n.find(c=>c.id===o)))];if(a){let c=e.nodes.findIndex(d=>d.id===a.id);l.unshift({name:`${O(e,c)} is no longer slow`,setting:`node.${a.id}.slowdown=${s()}`})}return l}
var _i={node:"-1",nodes:"[]",link:"[]",duration:'"0s"',rate:'""',attack:'"sign_flip"',scale:"1"};function wi({run:e,time:t,moment:n},{fault:r=[]},o){let i=t/1e6,
s=m=>Ar(m.at??"0s")<=i,a=m=>m.rate||m.kind==="join"||m.kind==="partition"&&s(m);if(r.some(a)||n?.nodes[o]?.[0]===3)return[];let l=r.filter(m=>!s(m)||m.kind==="b\
yzantine").map(m=>Object.entries(m).filter(([p,f])=>JSON.stringify(f)!==_i[p]).map(([p,f])=>`${p}=${JSON.stringify(f)}`).join(", ")),c=`node=${e.nodes[o]?.id}, \
at="${Math.ceil(i)+1}ms"`,d=[...l,c].map(m=>`{${m}}`);return[{name:`${O(e,o)} crashes`,setting:`fault=[${d.join(", ")}]`}]}function Fr(e,t){let n=e.node??0,r=e.
run.nodes[n]?.role,o=r==="server"||r==="site"?0:n,i=Number(t.optimizer?.lr);return[...xi(e,t,o),...yi(e,t,n),...wi(e,t,n),...i>0?[{name:"twice the learning rate",
setting:`optimizer.lr=${2*i}`}]:[]]}function Ir({store:e,open:t}){let{forking:n}=$(e,"forking"),[r,o]=M(""),[i,s]=M(""),[a,l]=M(!1),[c,d]=M(null),{recording:m,event:p,time:f}=e.state;if(N(()=>{d(null),
n&&C("scenario",{recording:m,event:p}).then(d).catch(h=>s(h.message))},[n]),!n)return null;let g=()=>e.set({forking:!1}),v=async()=>{let h=r.split(`
`).map(b=>b.trim()).filter(Boolean);l(!0),s("");try{let y=await C("fork",{recording:m,event:p,settings:h});g(),o(""),await t(y.recording,p)}catch(b){s(b.message)}
l(!1)};return u(le,{label:"Fork",close:g,children:[u("h2",{children:"Fork this run"}),u("p",{children:["Start a new run from event ",p,", at ",P(f),", with thes\
e scenario overrides:"]}),u("textarea",{"aria-label":"Overrides, one per line",rows:4,autofocus:!0,spellcheck:!1,placeholder:"link.message_loss=0.2",value:r,onInput:h=>o(
h.currentTarget.value)}),u("p",{class:"presets",children:(c?Fr(e.state,c):[]).map(({name:h,setting:b})=>u("button",{type:"button",class:"link",title:b,onClick:()=>o(
r?`${r}
${b}`:b),children:h}))}),i&&u("p",{class:"error",children:i}),u("button",{type:"button",class:"play",disabled:a||!r.trim(),onClick:()=>void v(),children:a?"Star\
ting\u2026":"Run"})," ",u("button",{type:"button",onClick:g,children:"Cancel"})]})}var be=class{canvas=document.createElement("canvas");width=0;height=0;#e;constructor(t,n){t.append(this.canvas),this.#e=this.canvas.getContext("2d"),new ResizeObserver(
()=>{this.width=t.clientWidth,this.height=t.clientHeight,n()}).observe(t),we(n)}clear(){let t=devicePixelRatio,n=Math.round(this.width*t),r=Math.round(this.height*
t);return(this.canvas.width!==n||this.canvas.height!==r)&&(this.canvas.width=n,this.canvas.height=r),this.#e.setTransform(t,0,0,t,0,0),this.#e.clearRect(0,0,this.
width,this.height),this.#e}};function ki(e){let t=+this._x.call(null,e),n=+this._y.call(null,e);return zr(this.cover(t,n),t,n,e)}function zr(e,t,n,r){if(isNaN(t)||isNaN(n))return e;var o,i=e.
_root,s={data:r},a=e._x0,l=e._y0,c=e._x1,d=e._y1,m,p,f,g,v,h,b,y;if(!i)return e._root=s,e;for(;i.length;)if((v=t>=(m=(a+c)/2))?a=m:c=m,(h=n>=(p=(l+d)/2))?l=p:d=
p,o=i,!(i=i[b=h<<1|v]))return o[b]=s,e;if(f=+e._x.call(null,i.data),g=+e._y.call(null,i.data),t===f&&n===g)return s.next=i,o?o[b]=s:e._root=s,e;do o=o?o[b]=new Array(
4):e._root=new Array(4),(v=t>=(m=(a+c)/2))?a=m:c=m,(h=n>=(p=(l+d)/2))?l=p:d=p;while((b=h<<1|v)===(y=(g>=p)<<1|f>=m));return o[y]=i,o[b]=s,e}function Si(e){Array.
isArray(e)||(e=Array.from(e));let t=e.length,n=new Float64Array(t),r=new Float64Array(t),o=1/0,i=o,s=-o,a=s;for(let l=0,c,d,m;l<t;++l){if(isNaN(d=+this._x.call(
null,c=e[l]))||isNaN(m=+this._y.call(null,c))){n[l]=NaN;continue}n[l]=d,r[l]=m,d<o&&(o=d),d>s&&(s=d),m<i&&(i=m),m>a&&(a=m)}if(o>s||i>a)return this;this.cover(o,
i).cover(s,a);for(let l=0;l<t;++l)zr(this,n[l],r[l],e[l]);return this}function Mi(e,t){if(isNaN(e=+e)||isNaN(t=+t))return this;var n=this._x0,r=this._y0,o=this.
_x1,i=this._y1;if(isNaN(n))o=(n=Math.floor(e))+1,i=(r=Math.floor(t))+1;else{for(var s=o-n||1,a=this._root,l,c;n>e||e>=o||r>t||t>=i;)switch(c=(t<r)<<1|e<n,l=new Array(
4),l[c]=a,a=l,s*=2,c){case 0:o=n+s,i=r+s;break;case 1:n=o-s,i=r+s;break;case 2:o=n+s,r=i-s;break;case 3:n=o-s,r=i-s;break}this._root&&this._root.length&&(this._root=
a)}return this._x0=n,this._y0=r,this._x1=o,this._y1=i,this}function Ci(){var e=[];return this.visit(function(t){if(!t.length)do e.push(t.data);while(t=t.next)}),
e}function Ti(e){return arguments.length?this.cover(+e[0][0],+e[0][1]).cover(+e[1][0],+e[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function U(e,t,n,r,o){this.node=e,this.x0=t,this.y0=n,this.x1=r,this.y1=o}function Pi(e,t,n){var r,o=this._x0,i=this._y0,s,a,l,c,d=this._x1,m=this._y1,p=[],f=this.
_root,g,v;for(f&&p.push(new U(f,o,i,d,m)),n==null?n=1/0:(o=e-n,i=t-n,d=e+n,m=t+n,n*=n);g=p.pop();)if(!(!(f=g.node)||(s=g.x0)>d||(a=g.y0)>m||(l=g.x1)<o||(c=g.y1)<
i))if(f.length){var h=(s+l)/2,b=(a+c)/2;p.push(new U(f[3],h,b,l,c),new U(f[2],s,b,h,c),new U(f[1],h,a,l,b),new U(f[0],s,a,h,b)),(v=(t>=b)<<1|e>=h)&&(g=p[p.length-
1],p[p.length-1]=p[p.length-1-v],p[p.length-1-v]=g)}else{var y=e-+this._x.call(null,f.data),_=t-+this._y.call(null,f.data),x=y*y+_*_;if(x<n){var w=Math.sqrt(n=x);
o=e-w,i=t-w,d=e+w,m=t+w,r=f.data}}return r}function Ei(e){if(isNaN(d=+this._x.call(null,e))||isNaN(m=+this._y.call(null,e)))return this;var t,n=this._root,r,o,i,
s=this._x0,a=this._y0,l=this._x1,c=this._y1,d,m,p,f,g,v,h,b;if(!n)return this;if(n.length)for(;;){if((g=d>=(p=(s+l)/2))?s=p:l=p,(v=m>=(f=(a+c)/2))?a=f:c=f,t=n,!(n=
n[h=v<<1|g]))return this;if(!n.length)break;(t[h+1&3]||t[h+2&3]||t[h+3&3])&&(r=t,b=h)}for(;n.data!==e;)if(o=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,o?(i?o.next=i:delete o.next,this):t?(i?t[h]=i:delete t[h],(n=t[0]||t[1]||t[2]||t[3])&&n===(t[3]||t[2]||t[1]||t[0])&&!n.length&&(r?r[b]=n:this._root=n),this):
(this._root=i,this)}function Ri(e){for(var t=0,n=e.length;t<n;++t)this.remove(e[t]);return this}function $i(){return this._root}function Ni(){var e=0;return this.
visit(function(t){if(!t.length)do++e;while(t=t.next)}),e}function Li(e){var t=[],n,r=this._root,o,i,s,a,l;for(r&&t.push(new U(r,this._x0,this._y0,this._x1,this.
_y1));n=t.pop();)if(!e(r=n.node,i=n.x0,s=n.y0,a=n.x1,l=n.y1)&&r.length){var c=(i+a)/2,d=(s+l)/2;(o=r[3])&&t.push(new U(o,c,d,a,l)),(o=r[2])&&t.push(new U(o,i,d,
c,l)),(o=r[1])&&t.push(new U(o,c,s,a,d)),(o=r[0])&&t.push(new U(o,i,s,c,d))}return this}function Ai(e){var t=[],n=[],r;for(this._root&&t.push(new U(this._root,this.
_x0,this._y0,this._x1,this._y1));r=t.pop();){var o=r.node;if(o.length){var i,s=r.x0,a=r.y0,l=r.x1,c=r.y1,d=(s+l)/2,m=(a+c)/2;(i=o[0])&&t.push(new U(i,s,a,d,m)),
(i=o[1])&&t.push(new U(i,d,a,l,m)),(i=o[2])&&t.push(new U(i,s,m,d,c)),(i=o[3])&&t.push(new U(i,d,m,l,c))}n.push(r)}for(;r=n.pop();)e(r.node,r.x0,r.y0,r.x1,r.y1);
return this}function Fi(e){return e[0]}function Ii(e){return arguments.length?(this._x=e,this):this._x}function Di(e){return e[1]}function zi(e){return arguments.
length?(this._y=e,this):this._y}function nn(e,t,n){var r=new rn(t??Fi,n??Di,NaN,NaN,NaN,NaN);return e==null?r:r.addAll(e)}function rn(e,t,n,r,o,i){this._x=e,this.
_y=t,this._x0=n,this._y0=r,this._x1=o,this._y1=i,this._root=void 0}function Dr(e){for(var t={data:e.data},n=t;e=e.next;)n=n.next={data:e.data};return t}var q=nn.
prototype=rn.prototype;q.copy=function(){var e=new rn(this._x,this._y,this._x0,this._y0,this._x1,this._y1),t=this._root,n,r;if(!t)return e;if(!t.length)return e.
_root=Dr(t),e;for(n=[{source:t,target:e._root=new Array(4)}];t=n.pop();)for(var o=0;o<4;++o)(r=t.source[o])&&(r.length?n.push({source:r,target:t.target[o]=new Array(
4)}):t.target[o]=Dr(r));return e};q.add=ki;q.addAll=Si;q.cover=Mi;q.data=Ci;q.extent=Ti;q.find=Pi;q.remove=Ei;q.removeAll=Ri;q.root=$i;q.size=Ni;q.visit=Li;q.visitAfter=
Ai;q.x=Ii;q.y=zi;var Oi={value:()=>{}};function on(){for(var e=0,t=arguments.length,n={},r;e<t;++e){if(!(r=arguments[e]+"")||r in n||/[\s.]/.test(r))throw new Error("illegal typ\
e: "+r);n[r]=[]}return new Tt(n)}function Tt(e){this._=e}function Hi(e,t){return e.trim().split(/^|\s+/).map(function(n){var r="",o=n.indexOf(".");if(o>=0&&(r=n.
slice(o+1),n=n.slice(0,o)),n&&!t.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:r}})}Tt.prototype=on.prototype={constructor:Tt,on:function(e,t){
var n=this._,r=Hi(e+"",n),o,i=-1,s=r.length;if(arguments.length<2){for(;++i<s;)if((o=(e=r[i]).type)&&(o=Wi(n[o],e.name)))return o;return}if(t!=null&&typeof t!="\
function")throw new Error("invalid callback: "+t);for(;++i<s;)if(o=(e=r[i]).type)n[o]=Or(n[o],e.name,t);else if(t==null)for(o in n)n[o]=Or(n[o],e.name,null);return this},
copy:function(){var e={},t=this._;for(var n in t)e[n]=t[n].slice();return new Tt(e)},call:function(e,t){if((o=arguments.length-2)>0)for(var n=new Array(o),r=0,o,
i;r<o;++r)n[r]=arguments[r+2];if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(i=this._[e],r=0,o=i.length;r<o;++r)i[r].value.apply(t,n)},apply:function(e,t,n){
if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(var r=this._[e],o=0,i=r.length;o<i;++o)r[o].value.apply(t,n)}};function Wi(e,t){for(var n=0,
r=e.length,o;n<r;++n)if((o=e[n]).name===t)return o.value}function Or(e,t,n){for(var r=0,o=e.length;r<o;++r)if(e[r].name===t){e[r]=Oi,e=e.slice(0,r).concat(e.slice(
r+1));break}return n!=null&&e.push({name:t,value:n}),e}var Me=0,He=0,Oe=0,Wr=1e3,Pt,We,Et=0,ve=0,Rt=0,je=typeof performance=="object"&&performance.now?performance:Date,jr=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(e){setTimeout(e,17)};function Br(){return ve||(jr(ji),ve=je.now()+Rt)}function ji(){ve=0}function sn(){this._call=
this._time=this._next=null}sn.prototype=ln.prototype={constructor:sn,restart:function(e,t,n){if(typeof e!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?Br():+n)+(t==null?0:+t),!this._next&&We!==this&&(We?We._next=this:Pt=this,We=this),this._call=e,this._time=n,an()},stop:function(){this._call&&
(this._call=null,this._time=1/0,an())}};function ln(e,t,n){var r=new sn;return r.restart(e,t,n),r}function Bi(){Br(),++Me;for(var e=Pt,t;e;)(t=ve-e._time)>=0&&e.
_call.call(void 0,t),e=e._next;--Me}function Hr(){ve=(Et=je.now())+Rt,Me=He=0;try{Bi()}finally{Me=0,Ui(),ve=0}}function Vi(){var e=je.now(),t=e-Et;t>Wr&&(Rt-=t,
Et=e)}function Ui(){for(var e,t=Pt,n,r=1/0;t;)t._call?(r>t._time&&(r=t._time),e=t,t=t._next):(n=t._next,t._next=null,t=e?e._next=n:Pt=n);We=e,an(r)}function an(e){
if(!Me){He&&(He=clearTimeout(He));var t=e-ve;t>24?(e<1/0&&(He=setTimeout(Hr,Math.ceil(e-je.now()-Rt)+1)),Oe&&(Oe=clearInterval(Oe))):(Oe||(Et=je.now(),Oe=setInterval(
Vi,Wr)),Me=1,jr(Hr))}}function qr(e,t){var n,r=1;e==null&&(e=0),t==null&&(t=0);function o(){var i,s=n.length,a,l=0,c=0;for(i=0;i<s;++i)a=n[i],l+=a.x,c+=a.y;for(l=(l/s-e)*r,c=(c/s-t)*
r,i=0;i<s;++i)a=n[i],a.x-=l,a.y-=c}return o.initialize=function(i){n=i},o.x=function(i){return arguments.length?(e=+i,o):e},o.y=function(i){return arguments.length?
(t=+i,o):t},o.strength=function(i){return arguments.length?(r=+i,o):r},o}function Q(e){return function(){return e}}function Ce(e){return(e()-.5)*1e-6}function qi(e){return e.index}function Vr(e,t){var n=e.get(t);if(!n)throw new Error("node not found: "+t);return n}function Gr(e){var t=qi,n=m,r,o=Q(30),i,s,a,l,
c,d=1;e==null&&(e=[]);function m(h){return 1/Math.min(a[h.source.index],a[h.target.index])}function p(h){for(var b=0,y=e.length;b<d;++b)for(var _=0,x,w,S,E,A,k,
T;_<y;++_)x=e[_],w=x.source,S=x.target,E=S.x+S.vx-w.x-w.vx||Ce(c),A=S.y+S.vy-w.y-w.vy||Ce(c),k=Math.sqrt(E*E+A*A),k=(k-i[_])/k*h*r[_],E*=k,A*=k,S.vx-=E*(T=l[_]),
S.vy-=A*T,w.vx+=E*(T=1-T),w.vy+=A*T}function f(){if(s){var h,b=s.length,y=e.length,_=new Map(s.map((w,S)=>[t(w,S,s),w])),x;for(h=0,a=new Array(b);h<y;++h)x=e[h],
x.index=h,typeof x.source!="object"&&(x.source=Vr(_,x.source)),typeof x.target!="object"&&(x.target=Vr(_,x.target)),a[x.source.index]=(a[x.source.index]||0)+1,a[x.
target.index]=(a[x.target.index]||0)+1;for(h=0,l=new Array(y);h<y;++h)x=e[h],l[h]=a[x.source.index]/(a[x.source.index]+a[x.target.index]);r=new Array(y),g(),i=new Array(
y),v()}}function g(){if(s)for(var h=0,b=e.length;h<b;++h)r[h]=+n(e[h],h,e)}function v(){if(s)for(var h=0,b=e.length;h<b;++h)i[h]=+o(e[h],h,e)}return p.initialize=
function(h,b){s=h,c=b,f()},p.links=function(h){return arguments.length?(e=h,f(),p):e},p.id=function(h){return arguments.length?(t=h,p):t},p.iterations=function(h){
return arguments.length?(d=+h,p):d},p.strength=function(h){return arguments.length?(n=typeof h=="function"?h:Q(+h),g(),p):n},p.distance=function(h){return arguments.
length?(o=typeof h=="function"?h:Q(+h),v(),p):o},p}var Gi=1664525,Ki=1013904223,Ur=4294967296;function Xi(){let e=1;return()=>(e=(Gi*e+Ki)%Ur)/Ur}function Yi(e){
return e.x}function Ji(e){return e.y}var Qi=10,Zi=Math.PI*(3-Math.sqrt(5));function Kr(e){var t,n=1,r=.001,o=1-Math.pow(r,1/300),i=0,s=.6,a=new Map,l=ln(m),c=on(
"tick","end"),d=Xi();e==null&&(e=[]);function m(){p(),c.call("tick",t),n<r&&(l.stop(),c.call("end",t))}function p(v){var h,b=e.length,y;v===void 0&&(v=1);for(var _=0;_<
v;++_)for(n+=(i-n)*o,a.forEach(function(x){x(n)}),h=0;h<b;++h)y=e[h],y.fx==null?y.x+=y.vx*=s:(y.x=y.fx,y.vx=0),y.fy==null?y.y+=y.vy*=s:(y.y=y.fy,y.vy=0);return t}
function f(){for(var v=0,h=e.length,b;v<h;++v){if(b=e[v],b.index=v,b.fx!=null&&(b.x=b.fx),b.fy!=null&&(b.y=b.fy),isNaN(b.x)||isNaN(b.y)){var y=Qi*Math.sqrt(.5+v),
_=v*Zi;b.x=y*Math.cos(_),b.y=y*Math.sin(_)}(isNaN(b.vx)||isNaN(b.vy))&&(b.vx=b.vy=0)}}function g(v){return v.initialize&&v.initialize(e,d),v}return f(),t={tick:p,
restart:function(){return l.restart(m),t},stop:function(){return l.stop(),t},nodes:function(v){return arguments.length?(e=v,f(),a.forEach(g),t):e},alpha:function(v){
return arguments.length?(n=+v,t):n},alphaMin:function(v){return arguments.length?(r=+v,t):r},alphaDecay:function(v){return arguments.length?(o=+v,t):+o},alphaTarget:function(v){
return arguments.length?(i=+v,t):i},velocityDecay:function(v){return arguments.length?(s=1-v,t):1-s},randomSource:function(v){return arguments.length?(d=v,a.forEach(
g),t):d},force:function(v,h){return arguments.length>1?(h==null?a.delete(v):a.set(v,g(h)),t):a.get(v)},find:function(v,h,b){var y=0,_=e.length,x,w,S,E,A;for(b==
null?b=1/0:b*=b,y=0;y<_;++y)E=e[y],x=v-E.x,w=h-E.y,S=x*x+w*w,S<b&&(A=E,b=S);return A},on:function(v,h){return arguments.length>1?(c.on(v,h),t):c.on(v)}}}function Xr(){
var e,t,n,r,o=Q(-30),i,s=1,a=1/0,l=.81;function c(f){var g,v=e.length,h=nn(e,Yi,Ji).visitAfter(m);for(r=f,g=0;g<v;++g)t=e[g],h.visit(p)}function d(){if(e){var f,
g=e.length,v;for(i=new Array(g),f=0;f<g;++f)v=e[f],i[v.index]=+o(v,f,e)}}function m(f){var g=0,v,h,b=0,y,_,x;if(f.length){for(y=_=x=0;x<4;++x)(v=f[x])&&(h=Math.
abs(v.value))&&(g+=v.value,b+=h,y+=h*v.x,_+=h*v.y);f.x=y/b,f.y=_/b}else{v=f,v.x=v.data.x,v.y=v.data.y;do g+=i[v.data.index];while(v=v.next)}f.value=g}function p(f,g,v,h){
if(!f.value)return!0;var b=f.x-t.x,y=f.y-t.y,_=h-g,x=b*b+y*y;if(_*_/l<x)return x<a&&(b===0&&(b=Ce(n),x+=b*b),y===0&&(y=Ce(n),x+=y*y),x<s&&(x=Math.sqrt(s*x)),t.vx+=
b*f.value*r/x,t.vy+=y*f.value*r/x),!0;if(f.length||x>=a)return;(f.data!==t||f.next)&&(b===0&&(b=Ce(n),x+=b*b),y===0&&(y=Ce(n),x+=y*y),x<s&&(x=Math.sqrt(s*x)));do
f.data!==t&&(_=i[f.data.index]*r/x,t.vx+=b*_,t.vy+=y*_);while(f=f.next)}return c.initialize=function(f,g){e=f,n=g,d()},c.strength=function(f){return arguments.length?
(o=typeof f=="function"?f:Q(+f),d(),c):o},c.distanceMin=function(f){return arguments.length?(s=f*f,c):Math.sqrt(s)},c.distanceMax=function(f){return arguments.length?
(a=f*f,c):Math.sqrt(a)},c.theta=function(f){return arguments.length?(l=f*f,c):Math.sqrt(l)},c}function Yr(e){var t=Q(.1),n,r,o;typeof e!="function"&&(e=Q(e==null?0:+e));function i(a){for(var l=0,c=n.length,d;l<c;++l)d=n[l],d.vx+=(o[l]-d.x)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+e(n[a],a,n))?0:+t(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(t=typeof a=="function"?a:Q(+a),s(),i):t},i.x=function(a){return arguments.length?(e=typeof a=="function"?a:Q(+a),s(),i):e},
i}function Jr(e){var t=Q(.1),n,r,o;typeof e!="function"&&(e=Q(e==null?0:+e));function i(a){for(var l=0,c=n.length,d;l<c;++l)d=n[l],d.vy+=(o[l]-d.y)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+e(n[a],a,n))?0:+t(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(t=typeof a=="function"?a:Q(+a),s(),i):t},i.y=function(a){return arguments.length?(e=typeof a=="function"?a:Q(+a),s(),i):e},
i}function cn(e){return es(ns(e))}function es(e){let t=i=>{let s=i.reduce((l,c)=>Math.min(l,c),Number.POSITIVE_INFINITY),a=i.reduce((l,c)=>Math.max(l,c),Number.NEGATIVE_INFINITY);
return{middle:(s+a)/2,half:(a-s)/2}},n=t(e.map(i=>i.x)),r=t(e.map(i=>i.y)),o=Math.max(n.half,r.half)||1;return e.map(({x:i,y:s})=>({x:(i-n.middle)/o,y:(s-r.middle)/
o}))}function Te(e,t,n=1){let r=2*Math.PI*e/t;return{x:n*Math.sin(r),y:-n*Math.cos(r)}}function ts(e){let t=[];ce(e,"server").forEach((i,s,{length:a})=>{t[i]=Te(
s,a,a>1?.4:0)}),ce(e,"site").forEach((i,s,{length:a})=>{t[i]=Te(s+.5,a,.55)});let r=e.nodes.filter(i=>!ge(i)).length,o=0;for(let[i,s]of xt(e)){let a=o+(s.length-
1)/2;i>=0&&(t[i]=Te(a,r,.55));for(let l of s)t[l]=Te(o++,r)}return t}function ns(e){let t=e.nodes.length;if(t===1)return[{x:0,y:0}];if(e.nodes.some(ge))return ts(
e);let n=e.scenario.topology==="ring",r=e.edges.length>=t*(t-1);return n||r||t<6||e.edges.length===0?e.nodes.map((o,i)=>Te(i,t)):rs(e,e.nodes.map((o,i)=>Te(i,t)))}
function rs(e,t){let n=t.map(({x:i,y:s})=>({x:300*i,y:300*s})),r=e.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),o=Math.min(300,Math.max(60,Math.
round(6e4/n.length)));return Kr(n).force("edges",Gr(r).distance(40)).force("repulsion",Xr().strength(-120)).force("x",Yr().strength(.04)).force("y",Jr().strength(
.04)).force("center",qr()).stop().tick(o),n}var un=36,os=.16;function Qr(e,t,n){if(!t||e.nodes.length<=un)return{points:cn(e),groups:[],groupOf:[]};let r=e.nodes.some(ge)?is(e):ss(e),o=[];r.forEach((c,d)=>{
for(let m of c)o[m]=d});let i=new Map;for(let[c,d,...m]of e.edges){let[p,f]=[o[c],o[d]];p!==f&&i.set(`${p} ${f}`,[p,f,...m])}let s=cn({...e,nodes:r.map(([c=0])=>e.
nodes[c]),edges:[...i.values()]}),a=r.map((c,d)=>({...s[d],members:c,open:d===n||c.length===1})),l=[];for(let{members:c,open:d,x:m,y:p}of a)c.forEach((f,g)=>{let v=2*
Math.PI*g/c.length,h=d&&c.length>1?os:0,b=1-2*h;l[f]={x:b*m+h*Math.sin(v),y:b*p-h*Math.cos(v)}});return{points:l,groups:a,groupOf:o}}function is(e){let t=Math.ceil(
e.nodes.length/un),n=e.nodes.flatMap((r,o)=>ge(r)?[[o]]:[]);for(let r of xt(e).values())for(let o=0;o<r.length;o+=t)n.push(r.slice(o,o+t));return n}function ss(e){
let t=e.nodes.length,n=Math.ceil(t/un),r=e.nodes.map(()=>[]);for(let[s,a]of e.edges)r[s]?.push(a);let o=new Array(t).fill(-1),i=[];for(let s=0;s<t;++s){if(o[s]!==
-1)continue;let a=[s];o[s]=i.length;for(let d=0;d<a.length&&a.length<n;++d)for(let m of r[a[d]]??[])o[m]===-1&&a.length<n&&(o[m]=i.length,a.push(m));let l=r[s]?.
find(d=>o[d]!==-1&&o[d]!==i.length),c=l===void 0?void 0:i[o[l]];if(c&&a.length<n/3){for(let d of a)o[d]=o[l];c.push(...a)}else i.push(a)}return i}function Zr(e){
if(e.length>400)return 1;let t=2;return e.forEach((n,r)=>{for(let o of e.slice(r+1))t=Math.min(t,Math.hypot(n.x-o.x,n.y-o.y))}),t}var eo=7,mn=16,pn=14,as=12;function to(e,{x:t,y:n},r,o,i,s){let a=L(),l=Math.min(14,Math.max(9,Math.round(r*.75)));e.textAlign="center",e.textBaseline="middle",
e.font=`${r<10?400:600} ${l}px ${a.font}`;let c=2*r-2;s&&(e.strokeStyle=a.background,e.lineWidth=3,e.lineJoin="round",e.strokeText(o,t,n+.5,c)),e.fillStyle=i,e.
fillText(o,t,n+.5,c)}function fn(e,{x:t,y:n},r,o){let i=L();e.textAlign="center",e.textBaseline="middle",e.font=`11px ${i.font}`;let s=e.measureText(r).width+4;
e.fillStyle=i.background,e.fillRect(t-s/2,n-pn/2,s,pn),e.fillStyle=o,e.fillText(r,t,n)}function dn([e,t],n,r){let[o,i]=[(t.x-e.x)/2,(t.y-e.y)/2],[s,a]=[e.x+o-n.
x,e.y+i-n.y];return Math.abs(s)<=r.x+Math.abs(o)&&Math.abs(a)<=r.y+Math.abs(i)&&Math.abs(o*a-i*s)<=r.x*Math.abs(i)+r.y*Math.abs(o)}function no(e,t,n,r,o){let i={
x:o*ae/2,y:pn/2},s=m=>({x:i.x+m,y:i.y+m}),a=[],l=(m,p)=>Math.min(m.x,r.width-m.x)>=i.x&&Math.min(m.y,r.height-m.y)>=i.y&&!n.some(f=>dn(f,m,s(as)))&&!e.some(f=>f!==
p&&dn([f,f],m,s(t+4)))&&!a.some(f=>dn([f,f],m,{x:2*i.x,y:2*i.y})),c=s(t+6),d=[[0,c.y],[0,-c.y],[c.x,0],[-c.x,0],[c.x,c.y],[-c.x,c.y],[c.x,-c.y],[-c.x,-c.y],[0,c.
y+28]];return e.map(m=>{let p=d.map(([f,g])=>({x:m.x+f,y:m.y+g})).find(f=>l(f,m));return p&&a.push(p),p??null})}function $t(e,{x:t,y:n},r){e.beginPath(),e.arc(t,n,r,0,2*Math.PI)}function hn(e,t,n,r){let o=L();e.strokeStyle=r?o.accent:o.faint,e.lineWidth=2,$t(e,t,n+4),e.stroke()}
function ro(e,t,n,[r,,o],i){let s=L(),{x:a,y:l}=t,c=s.text;if(e.fillStyle=s.background,$t(e,t,n),e.fill(),i!==void 0)i!==null&&(e.fillStyle=Ie(i),e.fill(),c=i>.55?
"#111":"#fff");else if(r===1&&(e.globalAlpha=.25,e.fillStyle=ee(r),e.fill(),e.globalAlpha=1,o>=0)){let d=-Math.PI/2;e.beginPath(),e.moveTo(a,l),e.arc(a,l,n,d,d+
2*Math.PI*Math.min(o,1)),e.fill()}return e.strokeStyle=ee(r),e.lineWidth=n>8?2.5:1.5,$t(e,t,n),(i===void 0||n>8)&&e.stroke(),r===3&&(e.beginPath(),e.moveTo(a-n*
.7,l-n*.7),e.lineTo(a+n*.7,l+n*.7),e.stroke()),c}function oo(e,t,n,r,o){let i=L(),{x:s,y:a}=t;e.fillStyle=o==null?i.background:Ie(o),$t(e,t,n),e.fill();let l=-Math.
PI/2;e.lineWidth=Math.max(3,n*.3);for(let c of Fe){let d=r.filter(m=>m===c).length/r.length;d!==0&&(e.strokeStyle=ee(c),e.beginPath(),e.arc(s,a,n,l,l+2*Math.PI*
d),e.stroke(),l+=2*Math.PI*d)}n<8||(e.font=`600 ${Math.min(11,n)}px ${i.font}`,e.textAlign="center",e.textBaseline="middle",e.fillStyle=o!=null&&o<=.55?"#fff":i.
text,o!=null&&o>.55&&(e.fillStyle="#111"),e.fillText(String(r.length),s,a+.5))}var ls=450,cs=200,Nt=class{constructor(t,n,r,o){this.store=n;this.player=o;this.#e=new be(t,()=>this.#k());let i=this.#b=n.redraw(["run","event","time","moment",
"node","chain","colorMetric"],()=>this.#$());this.#n=new be(t,()=>this.#$()),this.#n.canvas.classList.add("front"),this.#h=new j("traffic",({events:s})=>{this.#m=
s,i()},r.onError),n.subscribe(s=>{s.has("grouped")&&(this.#i=null),["run","grouped","edges"].some(d=>s.has(d))&&this.#y();let{playing:a,event:l,following:c}=n.state;
a||!["event","playing","time","run"].some(d=>s.has(d))||(s.has("event")&&(this.#g={event:l,at:Jn.matches||c?0:performance.now()}),this.#v())}),we(()=>this.#k()),
this.#y(),this.#v(),this.#_()}#e;#n;#t={points:[],groups:[],groupOf:[]};#i=null;#r=0;#l=0;#a=[];#p=[];#m=[];#h;#g={event:-1,at:0};#s=null;#o=null;#c=[0,0];#b;#_(){
let{canvas:t}=this.#n;t.addEventListener("pointermove",n=>{this.#s=this.#C(n),t.style.cursor=this.#s===null?"":"pointer",this.#b()}),t.addEventListener("pointer\
leave",()=>{this.#s=null,this.#b()}),t.addEventListener("click",n=>{let r=this.#C(n),o=r===null?void 0:this.#u(r);if(o&&!o.open)this.#i=this.#t.groups.indexOf(o),
this.#y();else{let{node:i}=this.store.state;this.store.set({node:r===i?null:r})}})}#v(){let{recording:t,time:n}=this.store.state,r=Math.floor(n);this.#h.request(
{recording:t,from:r,to:r+1,limit:2e3})}#u(t){return this.#t.groups[this.#t.groupOf[t]??-1]}#y(){let{run:t,grouped:n,edges:r}=this.store.state;this.#t=Qr(t,n,this.#i);
let o=a=>{let l=this.#u(a);return l&&!l.open?l.members[0]:a},i=new Map;for(let[a,l,,c,d]of t.edges){let m=[o(a),o(l)].sort((f,g)=>f-g);if(m[0]===m[1])continue;let p=i.
get(m.join(" "))??0;i.set(m.join(" "),r==="bytes"?p+c:Math.max(p,d))}let s=1;for(let a of i.values())s=Math.max(s,a);this.#a=[...i].map(([a,l])=>{let[c=0,d=0]=a.
split(" ").map(Number),{points:m}=this.#t,p=.75+(r==="bytes"?1.5:3.5)*Math.sqrt(l/s);return{a:m[c],b:m[d],width:p}}),this.#k(),this.#b()}get#S(){return this.#r+
(this.#r<mn?16:26)}#d(t){let{width:n,height:r}=this.#e,o=Math.max(1,Math.min(n,r)/2-this.#S),i=Math.min(Math.max(1,(n/2-this.#S)/o),1.5);return{x:n/2+t.x*o*i,y:r/
2+t.y*o}}#w({x:t,y:n},r){let{width:o,height:i}=this.#e,s=Math.atan2(i/2-n,o/2-t);return{x:t+r*Math.cos(s),y:n+r*Math.sin(s)}}#f(t){return this.#d(this.#t.points[t]??
{x:0,y:0})}#x(t){let n=this.#u(t);return n&&(!n.open||n.members.length===1)?this.#l:this.#r}#P(){let{width:t,height:n}=this.#e,{groups:r,points:o}=this.#t,i=Math.
min(t,n)/2-26,s=l=>{let c=Math.sqrt(t*n/Math.max(l.length,1)),d=Math.min(24,c*.13,i*Zr(l)*.4);return Math.max(2.5,d)},a=r[this.#i??-1]?.members;this.#r=s(a?.map(
l=>o[l])??o),this.#l=s(r)}#M(){let{groups:t,points:n}=this.#t,[,r]=ne(this.store.state.run.nodes.map(o=>o.events));this.#p=this.#r<mn||t.length>0?[]:no(n.map(o=>this.#d(
o)),this.#r,this.#a.map(({a:o,b:i})=>[this.#d(o),this.#d(i)]),this.#e,`step ${r}`.length)}#C(t){let n=null,r=Number.POSITIVE_INFINITY;return this.#t.points.forEach(
(o,i)=>{let{x:s,y:a}=this.#f(i),l=Math.hypot(t.offsetX-s,t.offsetY-a);l<r&&l<Math.max(this.#x(i),8)+3&&([n,r]=[i,l])}),n}#k(){this.#P(),this.#M();let t=this.#e.
clear(),n=this.#a.length>cs;t.strokeStyle=L().edge,t.globalAlpha=n?Math.min(1,800/this.#a.length):1;for(let{a:r,b:o,width:i}of this.#a)t.lineWidth=n?.75:i,t.beginPath(),
this.#T(t,[this.#d(r),this.#d(o)]),t.stroke();t.globalAlpha=1}#$(){let{run:t,time:n,moment:r,node:o,event:i,playing:s}=this.store.state,a=r?.nodes.findIndex(m=>m[4]===
i)??-1;this.#o=s||a<0?null:a;let l=this.#n.clear();this.#A(l),this.#t.groups.length===0&&this.#F(l,n),this.#I(l,t);let c=this.#D(l,n);this.#c=ne(r?.values??[]);
for(let m of this.#t.groups)m.open||this.#z(l,m,n);let d=[this.#o,o,this.#s];t.nodes.forEach((m,p)=>{d.includes(p)||this.#L(l,p,n)});for(let m of new Set(d))m!==
null&&this.#L(l,m,n);c&&this.#b()}#E(t,n){let r=this.#f(t),o=this.#f(n),i=Math.hypot(o.x-r.x,o.y-r.y)||1,s=Math.min(4,this.#r/4),[a,l]=[(o.x-r.x)/i,(o.y-r.y)/i],
[c,d]=[this.#x(t)+1,this.#x(n)+1];return[{x:r.x+a*c-l*s,y:r.y+l*c+a*s},{x:o.x-a*d-l*s,y:o.y-l*d+a*s}]}#T(t,[n,r]){t.moveTo(n.x,n.y),t.lineTo(r.x,r.y)}#A(t){let{
node:n,run:r}=this.store.state;if(n!==null){t.strokeStyle=L().faint,t.lineWidth=2,t.beginPath();for(let[o,i]of r.edges)(o===n||i===n)&&this.#T(t,[this.#f(o),this.#f(
i)]);t.stroke()}}#F(t,n){t.strokeStyle=ee(2),t.fillStyle=ee(2),t.lineWidth=2,this.store.state.run.nodes.forEach((r,o)=>{let[i,s]=this.player.activityAt(o,n);if(i!==
2||s<0)return;let[a,l]=this.#E(o,s);t.setLineDash([2,5]),t.beginPath(),this.#T(t,[a,l]),t.stroke(),t.setLineDash([]);let c=Math.atan2(l.y-a.y,l.x-a.x),d=Math.min(
8,this.#r*.6);t.beginPath(),t.moveTo(l.x,l.y);for(let m of[-.5,.5])t.lineTo(l.x-d*Math.cos(c+m),l.y-d*Math.sin(c+m));t.fill()})}#I(t,n){let r=this.store.state.chain.
at(-1),o=r===void 0?[]:de.get(r)??[],i=new Map(n.nodes.map((s,a)=>[s.id,a]));t.strokeStyle=L().accent,o.slice(-60).forEach((s,a,l)=>{let c=i.get(s.source),d=i.get(
s.destination);c===void 0||d===void 0||c===d||(t.globalAlpha=.15+.85*((a+1)/l.length)**3,t.lineWidth=3,t.beginPath(),this.#T(t,this.#E(c,d)),t.stroke())}),t.globalAlpha=
1}#D(t,n){let{playing:r,event:o}=this.store.state,i=Math.min(6,Math.max(1.2,this.#r*.3));if(r){let a=this.player.messagesAt(n);for(let[,l,c,d,m,p]of a){let f=(n-
m)/(p-m);f>0&&f<1&&this.#R(t,l,c,d,f,i)}return!1}let s=1-(performance.now()-this.#g.at)/ls;for(let[a,l,c,d,m,p,f]of this.#m)c<0||(a===o&&this.#g.event===o&&s>0?
this.#R(t,l,c,d,1-s**2,i*1.3):a>o&&(f??0)<=o&&this.#R(t,l,c,d,Math.min(.9,Math.max(.1,p>m?(n-m)/(p-m):.5)),i));return s>0}#R(t,n,r,o,i,s){let[a,l]=this.#E(r,o),
c=a.x+(l.x-a.x)*i,d=a.y+(l.y-a.y)*i,{kinds:m,background:p}=L();t.fillStyle=m[he(this.store.state.run,n)]??"",t.strokeStyle=p,t.lineWidth=1,t.beginPath(),t.arc(c,
d,s,0,2*Math.PI),t.fill(),t.stroke()}#N(t){let{colorMetric:n,moment:r}=this.store.state;if(!n)return;let o=t.map(l=>r?.values?.[l]).filter(l=>l!=null);if(o.length===
0)return null;let[i,s]=this.#c,a=o.reduce((l,c)=>l+c,0)/o.length;return s>i?(a-i)/(s-i):.5}#z(t,n,r){let{node:o}=this.store.state,i=this.#d(n),s=this.#l;for(let l of[
this.#s,o])l!==null&&n.members.includes(l)&&hn(t,i,s+2,l===o);let a=n.members.map(l=>this.player.activityAt(l,r)[0]);oo(t,i,s,a,this.#N(n.members))}#L(t,n,r){let o=this.#u(
n);if(o&&!o.open)return;let{moment:i,node:s,run:a}=this.store.state,l=this.#f(n),c=this.#x(n),d=n===s||n===this.#s;d&&hn(t,l,c,n===s);let m=this.player.activityAt(
n,r),p=this.#N([n]),f=ro(t,l,c,m,p),g=String(a.nodes[n]?.id??n),v=p===void 0&&m[2]>=0,h=L();c>=eo?to(t,l,c,g,f,v):(d||n===this.#o)&&fn(t,this.#w(l,c+16),g,h.text);
let b=this.#p[n],y=i?.nodes[n]?.[2];b&&y!==void 0&&fn(t,b,`step ${y}`,h.muted)}};var us=[["space","play or pause"],["\u2192  \u2190","next or previous event"],["shift \u2192  \u2190","next or previous round"],["home  end","go to the start or\
 end"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","select a node"],["w","show the causal chain"],["f","fork the\
 run at this event"],["b","show the time breakdown"],["c","expand the charts"],["p","pin this event for comparison"],["m","bookmark this event"],["l","follow a \
live run"],["g","toggle node grouping"],["a","toggle messages in the timeline"],["/","enter a debugger command"],["esc","clear the selection"],["t","toggle dark\
 mode"]];function io({store:e,tour:t}){let{help:n}=$(e,"help");if(!n)return null;let r=()=>e.set({help:!1});return u(le,{label:"Help",close:r,children:[u("h2",{
children:"Using the viewer"}),u("p",{children:"Circles are nodes; they fill while they compute a gradient. Dots on edges are messages in flight. A dotted arrow \
points from a blocked node to the node whose work it is waiting for. A node that waits only for the network or a timer has another color and no arrow. The chart\
s plot metrics over the whole run; the timeline shows the highlighted range, with one lane per node."}),u("p",{children:"Drag on a chart to select a range. On t\
he timeline, drag to seek and scroll to zoom."}),u("dl",{class:"keys",children:us.map(([o,i])=>[u("dt",{children:u("kbd",{children:o})}),u("dd",{children:i})])}),
u("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})," ",e.state.capabilities.tour&&u("button",{type:"button",onClick:t,children:"Take the tour"}),
" ",u("a",{class:"muted",href:"/licenses.txt",children:"Licenses"})]})}function so(){let e=document.getElementById("prompt");e.value="mark ",e.focus()}function ds({store:e,cursor:t,revision:n}){let{recording:r}=$(e,"recording"),[o,
i]=M([]);return N(()=>{C("command",{recording:r,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(t.onError)},[r,n]),o.length===0?null:u("p",{class:"marks",
children:o.map(s=>u("button",{type:"button",title:`event ${s.event}`,onClick:()=>void t.go(`goto ${s.mark}`),children:s.mark}))})}async function ps(e,t){let n={
recording:e,event:0,line:t},{position:r,answer:o}=await C("command",n);return o.found?r:null}async function ms(e,t,n){let{recordings:r,recording:o}=e.state,[i,s]=n.
split(/\s+/),a=c=>`${c+1}: ${te(r,c)}`;if(i==="fork")return"Press f, or click Fork, to fork the run here.";if(i==="compare"){if(r.length===1)throw new Error("Th\
ere is no other branch.");return e.set({expanded:!0}),"The charts overlay all branches. Press c to shrink them again."}if(i!=="branch")return null;if(s===void 0)
return r.map((c,d)=>`${d===o?"*":" "} ${a(d)}`).join(`
`);let l=Number(s)-1;if(!r[l])throw new Error(`branch: expected a number from 1 to ${r.length}`);return await t(l),`branch ${a(l)}, at ${P(e.state.time)}`}var fs=4;
function ao({store:e,cursor:t,switchTo:n}){let[r,o]=M(0),[i,s]=M({text:"",isError:!1}),[a,l]=M([]),[c,d]=M(null),m=oe([]),p=oe(0),f=oe(null);N(()=>e.subscribe(b=>{
b.has("recording")&&(s({text:"",isError:!1}),d(null))}),[]);let g=async()=>{let b=f.current?.value.trim()??"";if(d(null),!b)return s({text:"",isError:!1});m.current.
push(b),p.current=0,l([]),s({text:"\u2026",isError:!1});try{let y=await ms(e,n,b);if(y!==null)return s({text:y,isError:!1});let{recording:_,event:x}=e.state,w=await t.
command(b);if(s({text:w?.text??"",isError:!1}),b.startsWith("mark")&&o(r+1),/^until\s/.test(b)&&x>t.start){let S=await ps(_,b);S!==null&&S<w.position&&d(S)}}catch(y){
s({text:y.message,isError:!0})}},v=async b=>{let{recording:y}=e.state,_=b.value,{words:x}=await C("words",{recording:y,line:_}),w=_.slice(0,Math.max(_.lastIndexOf(
" "),_.lastIndexOf("	"))+1),S=x[0]??"";for(let E of x)for(;!E.startsWith(S);)S=S.slice(0,-1);w.length+S.length>_.length&&(b.value=w+S+(x.length===1?" ":"")),l(x.
length>1?x:[])};return u("section",{class:"prompt",children:[u(ds,{store:e,cursor:t,revision:r}),u("label",{children:[u("span",{"aria-hidden":"true",children:"\u203A"}),
u("input",{ref:f,id:"prompt","aria-label":"Debugger command",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"off",onFocus:()=>e.set({playing:!1,following:!1}),
onKeyDown:b=>{let y=b.currentTarget;if(b.stopPropagation(),b.key==="Enter")g();else if(b.key==="Tab"&&y.value&&!b.shiftKey)v(y).catch(t.onError);else{if(b.key===
"Escape")return y.blur();if(b.key==="ArrowUp"||b.key==="ArrowDown"){let _=m.current;p.current=Math.min(_.length,Math.max(0,p.current+(b.key==="ArrowUp"?1:-1))),
y.value=_[_.length-p.current]??""}else return}b.preventDefault()}}),u("kbd",{children:"/"})]}),a.length>0&&u("p",{class:"completions",children:a.slice(0,60).join(
"  ")}),i.text&&u("pre",{class:i.isError?"error":i.text.trim().split(`
`).length>fs?"long":"",role:"status",tabIndex:-1,children:i.text}),c!==null&&u("p",{class:"earlier-match muted",children:["The run's first match is earlier:"," ",
u("button",{type:"button",class:"link",onClick:()=>void t.go(`goto ${c}`),children:["event ",c]})]})]})}function lo(e,t,n,r){let o=s=>{let{node:a,run:l}=e.state,c=_t(l),d=a===null?Math.min(s,0):c.indexOf(a)+s;e.set({node:c.at(d%c.length)??null})},i={" ":()=>n.toggle(),
ArrowRight:s=>void t.go(s?"step round":"step"),ArrowLeft:s=>void t.go(s?"back round":"back"),Home:()=>void t.go("goto start"),End:()=>void t.go("goto end"),",":()=>ze(
e,-1),".":()=>ze(e,1),"+":()=>t.zoom(.5),"=":()=>t.zoom(.5),"-":()=>t.zoom(2),0:()=>t.window([0,e.state.run.end]),ArrowDown:()=>o(1),ArrowUp:()=>o(-1),w:()=>void t.
why(),f:()=>e.set({forking:e.state.capabilities.fork}),b:()=>e.set({breakdown:!e.state.breakdown}),c:()=>e.set({expanded:!e.state.expanded}),p:()=>Zt(e),m:()=>so(),
l:()=>rt(e),g:()=>e.set({grouped:!e.state.grouped}),a:()=>e.set({arrows:!e.state.arrows}),t:()=>dt(),"/":()=>document.getElementById("prompt")?.focus(),"?":()=>e.
set({help:!e.state.help}),Escape:()=>{if(e.state.help||e.state.breakdown){e.set({help:!1,breakdown:!1});return}e.set({node:null,chain:[],error:""}),e.state.tour!==
null&&r()}};addEventListener("keydown",s=>{let a=s.target;if(s.ctrlKey||s.metaKey||s.altKey||a.closest("input, select, textarea")||s.key===" "&&a.closest("butto\
n"))return;let l=i[s.key];l&&(s.preventDefault(),l(s.shiftKey))})}function gn(e,t,n,r){let o=n==="width",{style:i}=document.body,s=()=>t.getBoundingClientRect()[n],a=d=>i.setProperty(r,`${d}px`),l=d=>o?d.clientX:d.clientY;e.tabIndex=
0,e.title="Drag to resize",e.setAttribute("role","separator"),e.setAttribute("aria-orientation",o?"vertical":"horizontal");let c=0;e.addEventListener("pointerdo\
wn",d=>{d.preventDefault(),e.setPointerCapture(d.pointerId),c=l(d)+s()}),e.addEventListener("pointermove",d=>{e.hasPointerCapture(d.pointerId)&&a(c-l(d))}),e.addEventListener(
"dblclick",()=>i.removeProperty(r)),e.addEventListener("keydown",d=>{let m=o?["ArrowLeft","ArrowRight"]:["ArrowUp","ArrowDown"];m.includes(d.key)&&(d.stopPropagation(),
a(s()+(d.key===m[0]?32:-32)))})}var hs=["recording","event","node","from","to"];function co(){let e=new URLSearchParams(location.hash.slice(1)),t={};for(let n of hs){let r=Number.parseInt(e.get(
n)??"",10);Number.isSafeInteger(r)&&(t[n]=r)}return t.metrics=e.getAll("metric"),t.colorMetric=e.get("colorMetric")??"",t}function gs({recording:e,event:t,node:n,
metrics:r,colorMetric:o,window:i}){let s=new URLSearchParams;e>0&&s.set("recording",String(e)),s.set("event",String(t)),n!==null&&s.set("node",String(n));for(let a of r)
s.append("metric",a);return o&&s.set("colorMetric",o),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function uo(e){let t;e.subscribe(()=>{clearTimeout(
t),t=setTimeout(()=>{e.state.playing||history.replaceState(null,"",gs(e.state))},250)})}function Pe({values:e,width:t,height:n,label:r,scale:o=1,signed:i=!1}){let s=oe(null);return N(()=>{let a=s.current?.getContext("2d");if(!a)return;let l=a.createImageData(
t,n),c=t*n,d=e.reduce((m,p)=>Math.max(m,Math.abs(p??0)),1e-30);for(let m=0;m<c;++m){let p=i?bs(Ie(.5+.5*(e[m]??0)/d)):[0,1,2].map(f=>e[e.length>=3*c?m+f*c:m]??0);
l.data.set([...p,255],4*m)}a.putImageData(l,0,0)},[e,t,n]),u("canvas",{ref:s,class:"pixels",role:"img","aria-label":r,title:r,width:t,height:n,style:{width:t*o,
height:n*o}})}function bs(e){return(e.match(/\d+/g)??[]).map(Number)}var vs=64,Ee={width:11,height:56};function ys({layer:e}){let t=Math.max(...e.histogram,1),n=e.histogram.length*Ee.width;return u("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${Ee.height}`,role:"img","aria-label":`Histogram of ${e.name}`,children:e.histogram.map((r,o)=>{let i=r===0?0:1+(Ee.height-1)*(r/t);return u("rect",{x:o*
Ee.width,y:Ee.height-i,width:Ee.width-1,height:i,children:u("title",{children:r})})})})}function xs({layer:e}){let{values:t,shape:n}=e;if(!t)return null;let[r=1,
o=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let a=i*s,l=Math.min(vs,r*o);return u("div",{class:"maps",children:Array.from({length:l},(c,d)=>u(Pe,{values:t.slice(d*a,
(d+1)*a),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${d%o} to ${Math.floor(d/o)}`,signed:!0}))})}return n.length!==2||r*o<16?
null:u(Pe,{values:t,width:o,height:r,scale:Math.min(8,300/o),label:`${e.name}: one row per output`,signed:!0})}function po({layer:e}){return u("div",{class:"lay\
er",children:[u("p",{class:"muted",children:[e.name," \xB7 ",e.shape.join(" \xD7 "),e.no_numbers>0&&` \xB7 ${e.no_numbers} non-finite values`]}),u(ys,{layer:e}),
u("p",{class:"ends muted",children:[u("span",{children:z(e.min)}),u("span",{children:z(e.max)})]}),u(xs,{layer:e})]})}var _s=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["state","protocol state"],["buffers","buffers"]];async function ws(e,t,n,r){let[
o,i]=r.split(" ");if(o==="mean")return{of:"mean"};if(o==="node")return{to:{...mo(e,n),node:Number(i)}};if(o==="pinned"&&e.pinned)return{to:{...e.pinned,node:t}};
if(o==="run"){let s=Number(i),a=await C("moment",{recording:s,time:Math.floor(e.time)});return{to:{recording:s,event:a.event??0,node:t}}}return{}}var mo=({recording:e},t)=>({
recording:e,event:t});function ks({store:e,cursor:t,id:n}){let{result:r}=De(e,`when ${n}`),o=r?.answer.event;return o?u("p",{class:"muted",children:["Last updat\
ed when ",gt(e.state.run,o),","," ",u("button",{type:"button",class:"link",onClick:()=>void t.go(`goto ${o.sequence}`),children:["event ",o.sequence]})]}):null}
function fo({store:e,cursor:t,node:n}){let{run:r,recordings:o,recording:i,pinned:s,capabilities:a}=e.state,[l,c]=M("weights"),[d,m]=M(""),[p,f]=M(""),[g,v]=M(0);
N(()=>m(""),[i]);let{response:h,error:b}=mt(e,`${n} ${l} ${d} ${p} ${g}`,async(k,T)=>C("layers",{...mo(k,T),node:n,kind:l,layer:p,...await ws(k,n,T,d)})),y=()=>void C(
"command",{recording:i,event:0,line:"exact on"}).then(()=>v(g+1)).catch(t.onError),_=k=>e.set({metrics:[...new Set([V+k,...e.state.metrics])]}),x=h?.layers??[],
w=x.find(k=>k.name===p),S=k=>d?k.distance:k.shape.length===0?k.max:k.norm,E=Math.max(...x.map(k=>S(k)??0),1e-30),A=r.nodes[n]?.id??n;return u(F,{children:[u("di\
v",{class:"choice",children:[u("select",{"aria-label":"State",value:l,onChange:k=>c(k.currentTarget.value),children:_s.map(([k,T])=>u("option",{value:k,children:T}))}),
u("select",{"aria-label":"Compared with",value:d,onChange:k=>m(k.currentTarget.value),children:[u("option",{value:"",children:"norm"}),l==="weights"&&u("option",
{value:"mean",children:"distance to the mean"}),s&&u("option",{value:"pinned",children:"distance to the pinned event"}),o.map((k,T)=>T!==i&&u("option",{value:`r\
un ${T}`,children:["distance to ",te(o,T)]})),r.nodes.slice(0,500).map((k,T)=>T!==n&&u("option",{value:`node ${T}`,children:["distance to ",k.name]}))]})]}),b&&
u("p",{class:"muted",children:b}),a.exact&&(b||h&&!h.exact)&&u("p",{class:"muted",children:[h&&!b&&`Showing the snapshot at event ${h.event}. `,u("button",{type:"\
button",class:"link",onClick:y,children:"Re-execute for the exact state"})]}),l==="state"&&h&&x.length===0&&u("p",{class:"muted",children:"This node has no prot\
ocol state."}),x.length>0&&u("table",{children:u("tbody",{children:x.map(k=>u("tr",{"aria-current":k.name===p,children:[u("td",{children:u("button",{type:"butto\
n",class:"link",onClick:()=>f(k.name===p?"":k.name),children:k.name})}),u("td",{class:"number",children:z(S(k))}),u("td",{class:"bars",children:u("meter",{min:0,
max:E,value:S(k)??0,"aria-label":k.name})}),l==="state"&&u("td",{children:u("button",{type:"button",class:"link","aria-label":`Plot ${k.name} over time`,onClick:()=>_(
k.name),children:"plot"})})]}))})}),w&&u(po,{layer:w}),l==="weights"&&u(ks,{store:e,cursor:t,id:A})]})}function ho(e){return String(e).replace(" ","\u2423").replace(`
`,"\u21B5").replace("	","\u21E5")}function go({store:e,node:t}){let{response:n,error:r}=mt(e,String(t),({recording:a},l)=>C("predictions",{recording:a,event:l,node:t}));
if(r)return u("p",{class:"muted",children:r});if(!n)return u("p",{class:"muted",children:"Loading the data\u2026"});let[o=1,i=1]=n.shape.slice(-2),s=n.samples.filter(
a=>a.classes?.[0]?.[0]===a.target).length;return u(F,{children:[u("p",{class:"muted",children:[n.samples[0]?.classes&&`${s} of ${n.samples.length} test samples \
classified correctly. `,"These predictions use the node's own parameters, or the joined model if the task has parts. The test metrics may score another model, s\
uch as that of the last complete round."]}),u("ul",{class:"samples",children:n.samples.map(({pixels:a,context:l,target:c,classes:d,output:m})=>u("li",{class:d&&
d[0]?.[0]!==c?"wrong":"",children:[a&&u(Pe,{values:a,width:i,height:o,scale:Math.max(1,56/i),label:`True class: ${c}`}),l&&u("samp",{children:[l,u("mark",{children:ho(
c)})]}),d?d.map(([p,f])=>u("span",{"aria-current":p===c,children:[ho(p)," ",u("meter",{min:0,max:1,value:f})]})):`${z(m)} (target ${z(Number(c))})`]}))}),n.maps&&
u(F,{children:[u("p",{class:"muted",children:["Activations of ",n.maps.layer," for the first sample:"]}),u("div",{class:"maps",children:n.maps.maps.map((a,l)=>u(
Pe,{values:a,width:n.maps?.width??1,height:n.maps?.height??1,scale:Math.max(1,44/(n.maps?.width??1)),label:`Channel ${l}`}))})]})]})}var Ss=["Parameters","Predictions","Inbox","Links","Options"];function bo({store:e,cursor:t,player:n}){let{node:r,run:o,playing:i,capabilities:s}=$(e,"node","ru\
n","moment","playing"),[a,l]=M("Parameters"),c=Ss.filter(f=>f==="Predictions"?o.has_model&&s.predict:o.has_model||f!=="Parameters"),d=c.includes(a)?a:c[0];if(r===
null)return null;let m=o.nodes[r];if(!m)return null;let p=wt(o,r);return u("section",{children:[u("div",{class:"title",children:[u("h2",{children:ft(m.name)}),u(
"button",{type:"button",class:"plain","aria-label":"Close",onClick:()=>e.set({node:null}),children:"\xD7"})]}),u(Ms,{store:e,player:n,node:r}),p&&u("p",{class:"\
muted",children:["Computes ",p.toFixed(1)," times as long as the median ",m.role,"."]}),u("div",{role:"tablist",class:"tabs",children:c.map(f=>u("button",{type:"\
button",role:"tab","aria-selected":f===d,onClick:()=>l(f),children:f}))}),u("div",{class:i?"outdated":"",children:[d==="Parameters"&&u(fo,{store:e,cursor:t,node:r}),
d==="Predictions"&&u(go,{store:e,node:r}),d==="Inbox"&&u(Cs,{store:e,id:m.id}),d==="Options"&&u(Ps,{store:e,id:m.id})]}),d==="Links"&&u(Ts,{store:e,node:r})]})}
function Ms({store:e,player:t,node:n}){let{run:r,moment:o,time:i}=$(e,"moment","time","playing"),[s,a]=t.activityAt(n,i),[,,l=0,c=0]=o?.nodes[n]??[];return u("p",
{class:"muted",children:[ht(r,n,s,a)," \xB7 step ",l," \xB7"," ",c," inbound"]})}function Cs({store:e,id:t}){let{result:n,error:r}=De(e,`show ${t} inbox`),o=n?.
answer.inbox??[];return r?u("p",{class:"muted",children:r}):n&&o.length===0?u("p",{class:"muted",children:"No pending messages."}):u("table",{children:u("tbody",
{children:o.slice(0,50).map(i=>u("tr",{children:[u("td",{children:J(i.kind)}),u("td",{children:i.source>=0&&i.source!==i.destination?`from ${i.source}`:"local"}),
u("td",{class:"number",children:["at ",P(i.time)]})]}))})})}function Ts({store:e,node:t}){let{run:n}=e.state,r=n.edges.filter(([o,i])=>o===t||i===t);return u("t\
able",{children:[u("thead",{children:u("tr",{children:[u("th",{children:"edge"}),u("th",{class:"number",children:"messages"}),u("th",{class:"number",children:"s\
ent"}),u("th",{class:"number",children:"mean latency"})]})}),u("tbody",{children:r.slice(0,200).map(([o,i,s,a,l])=>u("tr",{children:[u("td",{children:u("button",
{type:"button",class:"link",onClick:()=>e.set({node:o===t?i:o}),children:o===t?`to ${n.nodes[i]?.id}`:`from ${n.nodes[o]?.id}`})}),u("td",{class:"number",children:s}),
u("td",{class:"number",children:ke(a)}),u("td",{class:"number",children:P(l)})]}))})]})}function Ps({store:e,id:t}){let{result:n,error:r}=De(e,`show ${t} option\
s`);return u("pre",{children:n?.text??r})}var vo=4,yo=.5,Es=3,Rs=1500,$s=6;function Ns({spans:e,shades:t,causes:n},r){let o=new Map,i=(c,d,m)=>{let p=`${c} ${d}`;o.set(p,(o.get(p)??0)+m)};for(let[c,d,m,
p]of e??[])i(m,m===2?p:-1,d-c);[...t??""].forEach((c,d)=>{if(c==="-")return i(0,-1,1);if(c==="!")return i(3,-1,1);let m=(c.charCodeAt(0)-65)/25;i(1,-1,m),i(Number(
n?.[d]),-1,1-m)});let[s]=[...o].sort((c,d)=>d[1]-c[1]),[a=0,l=-1]=s?.[0].split(" ").map(Number)??[];return[r,r,a,l]}function Ls(e,t,n){let r=[],o=new Set(n?.messages.
map(([a])=>a)),i=new Map,s=[...e].sort((a,l)=>a[4]-l[4]);for(let[a,l,c,d,m,p,f]of s){if(c<0)continue;let g=`${c} ${d} ${l}`,v=x=>x>m,h=[...i.get(g)?.real.filter(
v)??[],p],b=i.get(g)?.drawn.filter(v)??[];if(i.set(g,{real:h,drawn:b}),!(n&&m<n.to?o.has(a):b.length<h.length))continue;let _=Math.max(p,m+t);b.push(_),r.push([
a,l,c,d,m,_,f])}return r}var Lt=class{constructor(t,n){this.store=t;this.cursor=n;this.#i=new j("traffic",r=>this.#c({traffic:r}),n.onError),this.#r=new j("lane\
s",r=>this.#c({lanes:r}),n.onError),t.subscribe(r=>{(r.has("run")||r.has("speed"))&&this.#h(),r.has("playing")&&t.state.playing&&this.#g()})}#e=[];#n=Number.NEGATIVE_INFINITY;#t={};#i;#r;#l=0;#a=0;toggle(){
let{playing:t,time:n,run:r}=this.store.state;!t&&n>=r.end&&this.cursor.scrub(0),this.store.set({playing:!t,following:!1,error:""})}messagesAt(t){return this.#m(
t)?.messages??[]}activityAt(t,n){let{playing:r,moment:o}=this.store.state,i=r?this.#p(t,n):void 0;if(i){let[a,l,c,d]=i;return[c,d,l>a?(n-a)/(l-a):-1]}let s=o?.nodes[t];
return s?[s[0],s[1],-1]:[0,-1,-1]}#p(t,n){let r=this.#m(n)?.spans.get(t);if(!r)return;let o=0,i=r.length;for(;o<i;){let s=o+i>>1;r[s][1]>n?i=s:o=s+1}return r[o]}#m(t){
return this.#e.find(n=>t>=n.from&&t<n.to)}#h(){this.#e=[],this.#t={},this.#n=Number.NEGATIVE_INFINITY}#g(){this.#h(),this.#l=performance.now(),requestAnimationFrame(
this.#s)}#s=t=>{let{playing:n,speed:r,run:o,window:i}=this.store.state;if(!n)return;let s=Math.min((t-this.#l)/1e3,.1);this.#l=t;let a=this.store.state.time;this.#o(
a);let l=this.#e.length===0?a:Math.min(a+s*r,o.end);t-this.#a>120||l===o.end?(this.#a=t,this.cursor.follow(l)):this.store.set({time:l});let c=Math.max(i[1]-i[0],
r*Es);l>i[1]-(i[1]-i[0])/5&&i[1]<o.end&&this.cursor.window([l-c/5,l+c*4/5]),l>=o.end?this.store.set({playing:!1,following:o.state===1}):requestAnimationFrame(this.#s)};#o(t){
let{recording:n,speed:r}=this.store.state,o=this.#e.at(-1),i=o?o.to:Math.floor(t);if(this.#n===i||o&&o.to-t>r*vo/2)return;this.#n=i;let s=i+Math.max(2,Math.ceil(
r*vo)),a=i-Math.ceil(r*yo);this.#i.request({recording:n,from:a,to:s,limit:Rs}),this.#r.request({recording:n,from:i,to:s,columns:600})}#c(t){this.#t={...this.#t,
...t};let{traffic:n,lanes:r}=this.#t;if(!n||!r||r.from!==this.#n||n.to!==r.to)return;let o=new Map,{speed:i,run:s}=this.store.state,a=i>$s*$e(s);for(let l of r.
lanes)a?o.set(l.node,[Ns(l,r.to)]):l.spans&&o.set(l.node,l.spans);this.#e=[...this.#e.slice(-1),{from:r.from,to:r.to,messages:Ls(n.events,i*yo,this.#e.at(-1)),spans:o}],
this.#t={}}};var W=112,ie=28,ye=18,As=400,Fs=26;function xo(e,t,n){let r=L(),{run:o,window:i}=n,[s,a]=i;e.font=`11px ${r.font}`,e.textBaseline="middle",e.textAlign="center";
let l=vt(s,a,t.width-W);for(let{value:c,label:d}of l){if(c>o.end)continue;let m=t.x(c);e.strokeStyle=r.line,e.lineWidth=1,e.beginPath(),e.moveTo(m,ye+2),e.lineTo(
m,t.height),e.stroke();let p=d.length*ae/2;m-p<W||m+p>t.width||(e.fillStyle=r.muted,e.fillText(d,m,ye/2+1))}}function _o(e,t,n){let r=L(),{node:o,run:i}=n;e.textAlign=
"right",e.textBaseline="middle";for(let s of t.visible){e.font=`${s===o?600:400} 12px ${r.font}`,e.fillStyle=s===o?r.accent:r.muted;let a=O(i,s)+(wt(i,s)?" (slo\
w)":"");e.fillText(a,W-10,t.y(s),W-12)}}function wo(e,t,{lanes:n},r){if(t.laneHeight<Fs)return;let o=L();e.font=`10px ${o.font}`,e.fillStyle=o.muted,e.textAlign=
"center",e.textBaseline="bottom";for(let{node:i,spans:s}of n)for(let[a,l,c,d]of s??[]){if(d<0)continue;let m=c===2?`waits for ${O(r,d)}`:B[c],p=Math.max(t.x(a),
W),f=Math.min(t.x(l),t.width);e.measureText(m).width+8<f-p&&e.fillText(m,(p+f)/2,t.y(i)-4)}}function ko(e,t,n){let r=Math.max(6,t.laneHeight-6),{from:o,to:i,lanes:s}=n;
for(let{node:a,spans:l,shades:c,causes:d}of s){let m=t.y(a)-r/2;for(let[f,g,v]of l??[]){let h=t.x(f);e.fillStyle=ee(v);let b=v!==1&&v!==3,y=Math.max(t.x(g)-h-(v===
1?1:0),.75);e.fillRect(h,b?m+r*.35:m,y,b?r*.3:r)}if(!c)continue;let p=(i-o)/c.length;for(let f=0;f<c.length;++f){let g=c[f],v=t.x(o+f*p),h=t.x(o+(f+1)*p)-v+.5,b=g===
"-"||g==="!"?0:(g.charCodeAt(0)-65)/25;if(g==="-"){e.fillStyle=ee(0),e.fillRect(v,m+r*.35,h,r*.3);continue}e.fillStyle=ee(g==="!"?3:Number(d?.[f])),e.fillRect(v,
m,h,r),e.fillStyle=ee(1),e.fillRect(v,m+r*(1-b),h,r*b)}}}function So(e,t,n,r){let{whole:o,messages:i,events:s}=n,{arrows:a,node:l,run:c}=r,{kinds:d,text:m}=L(),
p=a&&i<=As;for(let[,f,g,v,h,b]of s){let y=t.x(b);p&&g>=0&&(e.globalAlpha=l===null||l===g||l===v?.55:.12,e.strokeStyle=d[he(c,f)]??"",e.lineWidth=1,e.beginPath(),
e.moveTo(t.x(h),t.y(g)),e.lineTo(y,t.y(v)),e.stroke()),o&&(e.globalAlpha=.8,e.fillStyle=g>=0?d[he(c,f)]??"":m,e.beginPath(),e.arc(y,t.y(v),g>=0?2.5:1.5,0,2*Math.
PI),e.fill())}e.globalAlpha=1}function Mo(e,t,n){let{chain:r,run:o}=n,i=r.at(-1);if(i===void 0)return;let s=new Map(o.nodes.map((d,m)=>[d.id,m])),a=d=>[t.x(d.time),
t.y(s.get(d.destination)??0)],{accent:l,background:c}=L();e.strokeStyle=l,e.lineWidth=2.5,e.lineJoin="round",e.beginPath();for(let d of de.get(i)??[])e.lineTo(...a(
d));e.stroke(),e.lineWidth=1;for(let d of(de.get(i)??[]).slice(-60))e.beginPath(),e.arc(...a(d),4,0,2*Math.PI),e.fillStyle=l,e.fill(),e.strokeStyle=c,e.stroke()}var Is=13,Ds=32,zs=4e3,Os=6,At=class{constructor(t,n,r,o){this.container=t;this.tip=n;this.store=r;this.cursor=o;this.#a=document.createElement("div"),this.#a.className=
"spacer";let i=r.redraw(["run","revision","event","time","window","node","chain","hover","arrows"],()=>this.#d());this.#e=new be(t,()=>{this.#_(),this.#h(),this.#d()}),
t.append(this.#a),this.#i=new j("lanes",s=>{this.#n=s,i()},o.onError),this.#r=new j("traffic",s=>{this.#t=s,i()},o.onError),r.subscribe(s=>{(s.has("run")||s.has(
"revision"))&&this.#g(),s.has("run")&&(this.#n=null,this.#t=null,this.container.scrollTop=0),(s.has("window")||s.has("run")||s.has("revision"))&&this.#_(),s.has(
"node")&&this.#h()}),t.addEventListener("scroll",()=>this.#_()),this.#g(),this.#x()}#e;#n=null;#t=null;#i;#r;#l=null;#a;#p=[];#m=[];#h(){let{node:t}=this.store.
state;if(t===null)return;let n=(this.#m[t]??0)*this.#o,r=this.#e.height-ie-this.#o;(n<this.container.scrollTop||n>this.container.scrollTop+r)&&(this.container.scrollTop=
n-r/2)}#g(){this.#p=_t(this.store.state.run);for(let[t,n]of this.#p.entries())this.#m[n]=t;this.container.style.setProperty("--lanes",String(this.#s))}get#s(){return this.
store.state.run.nodes.length}get#o(){let t=(this.#e.height-ie-2)/Math.max(this.#s,1);return Math.min(Ds,Math.max(Is,t))}get#c(){return Math.floor(this.container.
scrollTop/this.#o)}get#b(){let t=Math.ceil(this.#e.height/this.#o)+1;return this.#p.slice(this.#c,this.#c+t)}#_(){let{recording:t,window:n}=this.store.state,[r,
o]=n,i=Math.min(4e3,Math.max(1,Math.floor((this.#e.width-W)/2)));this.#a.style.height=`${Math.max(0,this.#o*this.#s+ie-this.#e.height)}px`,this.#i.request({recording:t,
from:r,to:o,nodes:this.#b,columns:i}),this.#r.request({recording:t,from:r,to:o,limit:zs})}#v(t){let[n,r]=this.store.state.window;return W+(t-n)/(r-n)*(this.#e.width-
W)}#u(t){let[n,r]=this.store.state.window;return n+(t-W)/(this.#e.width-W)*(r-n)}#y(t){let n=this.#m[t]??-1;return ie+(n-this.#c+.5)*this.#o}#S(){return{width:this.#e.
width,height:this.#e.height,laneHeight:this.#o,visible:this.#b,x:t=>this.#v(t),y:t=>this.#y(t)}}#d(){let t=this.#e.clear(),{width:n,height:r}=this.#e,{time:o,hover:i,
run:s,recordings:a,recording:l}=this.store.state,c=L();t.save(),t.beginPath(),t.rect(W,0,n-W,r),t.clip();let d=this.#S(),{state:m}=this.store;xo(t,d,m),this.#n&&
ko(t,d,this.#n),this.#t&&So(t,d,this.#t,m),this.#n&&wo(t,d,this.#n,s),Mo(t,d,m);let p=Math.min(r,ie+this.#o*s.nodes.length),f=a[l]?.fork;t.setLineDash([4,3]),f&&
this.#w(t,f.time,c.text,p),t.setLineDash([]),i!==null&&this.#w(t,i,c.faint,p),this.#w(t,o,c.accent,p),t.fillStyle=c.accent,t.beginPath();let g=this.#v(o);t.moveTo(
g-5,ye),t.lineTo(g+5,ye),t.lineTo(g,ye+8),t.fill(),t.restore(),_o(t,d,m)}#w(t,n,r,o){t.strokeStyle=r,t.lineWidth=1.5,t.beginPath(),t.moveTo(this.#v(n),ye),t.lineTo(
this.#v(n),o),t.stroke()}#f(t,n){if(!this.#t?.whole)return null;let r=null,o=Os;for(let i of this.#t.events){let s=Math.abs(this.#v(i[5])-t);s<=o&&Math.abs(this.#y(
i[3])-n)<this.#o/2&&([r,o]=[i,s])}return r}#x(){let t=this.#e.canvas,n=!1;t.addEventListener("pointerdown",o=>{if(o.button!==0)return;if(o.offsetX<W){let s=this.#M(
o.offsetY);this.store.set({node:s===this.store.state.node?null:s});return}t.setPointerCapture(o.pointerId),n=!0,this.store.set({playing:!1});let i=this.#f(o.offsetX,
o.offsetY);i?this.cursor.visit(i[0]).catch(this.cursor.onError):this.cursor.scrub(this.#u(o.offsetX))}),t.addEventListener("pointermove",o=>{this.#l={x:o.offsetX,
y:o.offsetY},n&&o.movementX!==0&&this.cursor.scrub(this.#u(o.offsetX)),this.store.set({hover:o.offsetX<W?null:this.#u(o.offsetX)}),this.#C(o)});let r=()=>{n=!1};
t.addEventListener("pointerup",r),t.addEventListener("pointercancel",r),t.addEventListener("pointerleave",()=>{this.#l=null,this.tip.hidden=!0,this.store.set({hover:null})}),
t.addEventListener("dblclick",()=>this.cursor.window([0,this.store.state.run.end])),t.addEventListener("wheel",o=>this.#P(o),{passive:!1})}#P(t){let n=this.#o*this.#s+
ie>this.#e.height+1,[r,o]=this.store.state.window;if(Math.abs(t.deltaX)>Math.abs(t.deltaY)||t.shiftKey){let i=(t.deltaX||t.deltaY)/this.#e.width*(o-r);this.cursor.
window([r+i,o+i])}else{if(n&&!t.ctrlKey&&!t.metaKey&&!t.altKey)return;this.cursor.zoom(Math.exp(t.deltaY/400),this.#u(t.offsetX))}t.preventDefault()}#M(t){let n=this.#c+
Math.floor((t-ie)/this.#o);return t>ie?this.#p[n]??null:null}#C(t){let n=this.#l&&t.offsetX>W?this.#k(t.offsetX,t.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=
n;let r=Math.min(t.clientX+14,innerWidth-this.tip.offsetWidth-8);this.tip.style.transform=`translate(${r}px, ${t.clientY-this.tip.offsetHeight-12}px)`}#k(t,n){let{
run:r}=this.store.state,o=this.#f(t,n);if(o){let[g,v,h,b,y,_]=o,x=h>=0?` from ${O(r,h)}, latency ${P(_-y)}`:"";return`#${g} ${J(r.kinds[v]??"")}${x} \u2192 ${O(
r,b)}`}let i=this.#M(n),s=this.#u(t),l=this.#n?.lanes.find(g=>g.node===i)?.spans?.find(([g,v])=>s>=g&&s<v);if(!l||i===null)return"";let[c,d,m,p]=l,f=ht(r,i,m,p);
return`${O(r,i)}: ${f}, ${P(d-c)}`}};var bn=[{title:"Four nodes train one model",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in fligh\
t to a neighbor.",selector:".graph",onEnter:({store:e,player:t})=>{e.set({node:null,chain:[],speed:$e(e.state.run)}),e.state.playing||t.toggle()}},{title:"Strag\
glers",text:"Node 2 is slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",selector:"\
.graph",onEnter:({cursor:e})=>e.go("goto 24ms")},{title:"Timeline",text:"Each node has a lane: blue is compute time, yellow is waiting for another node, and gre\
en is latency. Drag to seek, scroll to zoom, or click an event to jump to it.",selector:".timeline",onEnter:({cursor:e,store:t})=>e.window([0,Math.min(t.state.run.
end,12*t.state.run.pace)])},{title:"Causal chain",text:"Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",selector:"\
.aside",onEnter:async({cursor:e})=>{await e.go("goto 100ms"),await e.why()}},{title:"Node inspector",text:"Click a node to inspect its parameters by layer, its \
pending messages, and its predictions on test images.",selector:".aside",onEnter:({store:e})=>e.set({chain:[],node:2})},{title:"Metrics",text:"The charts plot a\
ny recorded metrics over the whole run. Drag to select the range that the timeline shows.",selector:".charts",onEnter:({store:e})=>e.set({node:null})},{title:"F\
orking",text:"Press f to branch the run at the current event with new settings, such as a slower link or a node crash. The charts overlay both runs. Press ? for\
 all shortcuts.",selector:".aside"}];function Co({store:e,cursor:t,player:n,end:r}){let{tour:o}=$(e,"tour"),i=o===null?void 0:bn[o];if(N(()=>{if(!i)return;ct("t\
oured","yes"),i.onEnter?.({store:e,cursor:t,player:n});let a=document.querySelector(i.selector);return a?.classList.add("tour-target"),()=>a?.classList.remove("\
tour-target")},[o]),o===null||!i)return null;let s=o===bn.length-1;return u("section",{class:`tour ${i.selector===".aside"?"":"right"}`,role:"dialog","aria-labe\
l":"Tour","aria-live":"polite",children:[u("p",{class:"muted",children:[o+1," of ",bn.length]}),u("h2",{children:i.title}),u("p",{children:i.text}),u("p",{children:[
o>0&&u("button",{type:"button",onClick:()=>e.set({tour:o-1}),children:"Back"})," ",u("button",{type:"button",class:"play",onClick:()=>s?r():e.set({tour:o+1}),children:s?
"Done":"Next"})," ",!s&&u("button",{type:"button",class:"plain",onClick:r,children:"Skip"})]})]})}var Hs=250;function To(e,t,n){let r=e.state===1,o=m=>r||e.metrics.includes(m??"")?m:void 0,i=[...new Set(n.metrics)].filter(m=>o(m)||m.startsWith(V)),{window:s,
speed:a}=Ne(e),{from:l,to:c}=n,d=l!==void 0&&c!==void 0&&c>l;return{recording:t,run:e,following:r&&n.event===void 0,grouped:e.nodes.length>Hs,event:Math.min(Math.
max(n.event??0,e.first-1),e.first+e.events-1),time:0,playing:!1,speed:a,window:d?[l,c]:s,node:n.node!==void 0&&n.node>=0&&n.node<e.nodes.length?n.node:null,chain:[],
metrics:i.length>0?i:Le(e),colorMetric:o(n.colorMetric)??"",moment:null,error:""}}function Po({window:e,node:t,metrics:n,colorMetric:r}){let[o,i]=e;return{from:o,
to:i,metrics:n,colorMetric:r,...t===null?{}:{node:t}}}function Ws({recordings:e,recording:t},n){let[r,o]=[e[t]?.fork,e[n]?.fork];return r?.parent===n?r.event:o?.
parent===t?o.event:r&&r.parent!==null&&r.parent===o?.parent?Math.min(r.event,o.event):0}function G(e,t,n="div"){let r=document.createElement(n);return r.className=
e,t.append(r),r}async function js(){Yn();let e=co(),t=()=>C("recordings",{}),{recordings:n,can:r}=await t(),o=Math.min(Math.max(e.recording??0,0),n.length-1),i=await C(
"run",{recording:o}),s=new tt({recordings:n,capabilities:r,revision:0,hover:null,arrows:!0,edges:"bytes",pinned:null,expanded:!1,help:!1,breakdown:!1,forking:!1,
tour:null,...To(i,o,e)}),a=new Mt(s),l=new Lt(s,a),c=new nt(s,a),d=async(H,X={})=>{try{s.set({playing:!1});let Z=await C("run",{recording:H});s.set({recordings:(await t()).
recordings,...To(Z,H,X)}),a.refresh()}catch(Z){a.onError(Z)}},m=async H=>{let{state:X}=s,Z=X.event<=Ws(X,H);await d(H,{...Po(X),...Z?{event:X.event}:{}}),s.state.
recording===H&&(s.set({speed:X.speed,following:!1}),Z?s.set({time:X.time}):a.scrub(X.time))},p=null,f=async()=>{s.set({help:!1,playing:!1,expanded:!1});try{let{
recording:H}=await C("tour",{});p=s.state.recording,await d(H),s.set({tour:0})}catch(H){a.onError(H)}},g=()=>{s.set({tour:null,playing:!1}),p!==null&&d(p),p=null},
v=document.body,h=()=>{document.title=`${s.state.run.name} \u2013 CaPS`};h(),s.subscribe(h);let b=G("top",v),y=G("stage",v,"main"),_=G("network",y),x=G("legend-\
container",_),w=G("graph",_),S=G("splitter",y),E=G("charts",y),A=G("aside",y,"aside"),k=G("splitter",v),T=G("middle",v),K=G("timeline",v),xe=G("tip",v),Be=G("he\
lp",v);xe.hidden=!0,gn(S,E,"width","--charts-width"),gn(k,K,"height","--timeline-height"),s.subscribe(()=>v.classList.toggle("expanded",s.state.expanded));let Ve=r.
tour&&Ae("toured")===void 0;if(me(u(pr,{store:s,open:H=>void m(H),tour:Ve?()=>void f():null}),b),me(u(fr,{store:s}),x),me(u(mr,{store:s,cursor:a,player:l}),T),me(
u(Nr,{store:s,cursor:a}),E),me(u(F,{children:[u(io,{store:s,tour:()=>void f()}),u(br,{store:s}),u(Ir,{store:s,open:async(H,X)=>{let{speed:Z}=s.state;await d(H,Po(
s.state)),s.set({speed:Z}),await c.seekWhenAvailable(X)}}),u(Co,{store:s,cursor:a,player:l,end:g})]}),Be),me(u(F,{children:[u("div",{class:"cards",children:[u(bo,
{store:s,cursor:a,player:l}),u(Lr,{store:s,cursor:a,player:l})]}),u(ao,{store:s,cursor:a,switchTo:m})]}),A),new Nt(w,s,a,l),new At(K,xe,s,a),lo(s,a,l,g),uo(s),i.
events!==0){if(a.refresh(),i.name==="tour"&&Ae("toured")===void 0)return s.set({tour:0});e.event!==void 0&&await a.go(e.event<i.first?"goto start":`goto ${e.event}`)}}
js().catch(e=>{G("failed",document.body,"p").textContent=e.message});})();
